conclave_module(frontend/dns
  APART zone_tree.cc
  DEPS client/chubby registry wire/http env base
  LIBS fmt::fmt ${LDNS_LIBRARY}
  TEST_DEPS client/recipes sim/world)
