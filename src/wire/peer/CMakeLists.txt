conclave_module(wire/peer DEPS wire/admin consensus/api env base)
