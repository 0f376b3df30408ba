// The command line of `conclave etcd import`.
#pragma once

#include <CLI/CLI.hpp>

namespace conclave::cli {

void add_etcd_import_command(CLI::App& etcd, int* exit_code);

}  // namespace conclave::cli
