"""Reads or deletes a subtree with kazoo: trees.py SERVERS read|delete PATH."""

import sys

from kazoo.client import KazooClient


def walk(client, path):
    """Prints the path of every znode breadth-first, pipelining the requests for each level."""
    level = [path]
    while level:
        lists = [(parent, client.get_children_async(parent)) for parent in level]
        level = []
        for parent, names in lists:
            print(parent)
            level += [parent + "/" + name for name in names.get()]


servers, what, path = sys.argv[1:]
client = KazooClient(hosts=servers)
client.start()
if what == "read":
    walk(client, path)
else:
    client.delete(path, recursive=True)
client.stop()
