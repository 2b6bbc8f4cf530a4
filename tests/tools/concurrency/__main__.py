import sys

from tests.tools.concurrency.campaign import main

if __name__ == "__main__":
    sys.exit(main())
