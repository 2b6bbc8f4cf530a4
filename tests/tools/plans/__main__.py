import sys

from tests.tools.plans.campaign import main

if __name__ == "__main__":
    sys.exit(main())
