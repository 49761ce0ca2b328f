"""An operator who runs random commands on the lab's cluster, and checks what each one did.

See README.md in this directory.
"""
