if(HAS_DATABASES)
  conclave_module(client/blocking/txn/postgres DEPS client/blocking/txn base LIBS fmt::fmt conclave::libpq)
endif()
