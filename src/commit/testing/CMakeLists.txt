conclave_module(commit/testing FINDS_PLANTS DEPS commit base)
