"""Global observers that take samples and track the active FuxiMaster. No server may import them."""
