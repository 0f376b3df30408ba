"""A ZooKeeper client that exposes every request and reply of the wire protocol."""
