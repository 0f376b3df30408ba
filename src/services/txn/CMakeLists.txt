if(NOT HAS_DATABASES)
  return()
endif()

conclave_module(services/txn SLOW
  DEPS admin/chubby admin/session client/blocking client/blocking/txn client/blocking/txn/mariadb
       client/blocking/txn/postgres cli/options cli/command process base base/printing
  LIBS fmt::fmt)
