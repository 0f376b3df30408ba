conclave_module(client/group PLANTED feeding.cc joining.cc restart.cc state/transfer.cc DEPS wire/group wire/seal group client/chubby env base)
