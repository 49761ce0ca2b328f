"""Native nodes: the lab boots a VM's disk as a container, while QEMU keeps the VM's state.

`__main__` takes the place of qemu-system-x86_64. lab/native/README.md describes the design.
"""
