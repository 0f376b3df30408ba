"""The cell's own protocol (docs/internals/protocols/chubby.md).

`machine`, `calls` and `locator` are the core, which has no I/O, threads or clock. `driver` runs it on a thread.
`cell` and `files` build the operations that Client and AsyncClient share.
"""
