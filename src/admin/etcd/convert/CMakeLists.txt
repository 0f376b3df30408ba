conclave_module(admin/etcd/convert COLD
  DEPS server cli/command settings os wire/etcd wire/http env base base/printing
  LIBS fmt::fmt ${YAML_LIBRARY})
