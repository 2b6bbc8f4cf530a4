import sys

from tests.tools.failovers.campaign import main

if __name__ == "__main__":
    sys.exit(main())
