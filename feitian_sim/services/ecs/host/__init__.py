"""An ECS host: the process on a machine that runs instances, with their vCPUs, memory and disks."""
