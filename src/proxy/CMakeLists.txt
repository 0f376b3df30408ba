conclave_module(proxy
  PLANTED proxy.cc leases.cc
  DEPS client/chubby wire/chubby env base
  LIBS absl::btree fmt::fmt)
