import sys

from tests.tools.bottlenecks.campaign import main

if __name__ == "__main__":
    sys.exit(main())
