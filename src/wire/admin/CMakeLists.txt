conclave_module(wire/admin SLOW DEPS env base)
