if(HAS_DATABASES)
  conclave_module(client/blocking/txn/mariadb DEPS client/blocking/txn base LIBS fmt::fmt conclave::libmariadb)
endif()
