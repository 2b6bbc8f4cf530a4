import sys

from tests.tools.testbed.campaign import main

if __name__ == "__main__":
    sys.exit(main())
