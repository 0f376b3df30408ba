conclave_module(client/blocking DEPS client/recipes client/chubby os env base LIBS Threads::Threads)
