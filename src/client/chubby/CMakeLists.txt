conclave_module(client/chubby
  PLANTED cells/cells_session.cc cells/line.cc session/locator.cc session/session.cc session/session_messages.cc
  DEPS wire/chubby commit env base LIBS fmt::fmt
  TEST_DEPS sim/world)
