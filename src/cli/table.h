// The command table. The build generates it from commands.cmake, once for each program.
#pragma once

#include <span>
#include <string_view>

namespace conclave::cli {

struct CommandLine;

struct TableRow {
  std::string_view name;
  std::string_view subcommand;  // if not empty, the row adds this subcommand to the command `name`
  std::string_view group;
  std::string_view summary;
  std::string_view package;  // the Debian package with the program conclave-NAME; empty if it is part of `conclave`
  void (*declare)(CommandLine*);  // null if the command is not linked into this program
};

struct CommandTable {
  std::string_view only_command;  // "sim" in the program conclave-sim; empty in `conclave`
  std::span<const TableRow> rows;
};

const CommandTable& command_table();

}  // namespace conclave::cli
