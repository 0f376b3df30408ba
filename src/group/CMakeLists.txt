conclave_module(group PLANTED change.cc feed/listener.cc log.cc member.cc watch.cc DEPS gossip base)
