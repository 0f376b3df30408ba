conclave_module(services/proxy/core
  PLANTED proxy.cc leases.cc
  DEPS client/chubby wire/chubby env base
  LIBS absl::btree fmt::fmt)
