conclave_module(wire/etcd APART json.cc protobuf.cc DEPS state/keys env base LIBS fmt::fmt)
