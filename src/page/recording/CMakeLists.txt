conclave_module(page/recording COLD DEPS base/printing base LIBS fmt::fmt)
