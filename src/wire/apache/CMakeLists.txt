conclave_module(wire/apache DEPS wire/zookeeper base LIBS fmt::fmt ${Z_LIBRARY})
