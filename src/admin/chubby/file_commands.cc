#include <fmt/format.h>
#include <iostream>
#include <iterator>
#include <utility>

#include "admin/chubby/files.h"
#include "admin/chubby/rights.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "os/read_file.h"
#include "settings/load.h"

namespace conclave::cli {
namespace {

constexpr char kExitCodes[] =
    "Node paths have the form /path or /ls/CELL/path. Exit codes: 0 done; 1 the request was refused; 2 bad arguments; "
    "3 the cell did not answer or refused the session.";

CellArguments* add_file_arguments(CommandLine* command) {
  command->footer = kExitCodes;
  CellArguments* cell = add_cell_arguments(command);
  cell->over_cells = true;
  return cell;
}

void declare_reader(CommandLine* command, void (*start)(Run&, const std::string&)) {
  auto* node = command->make<std::string>();
  command->add_option("name", *node, "path of the node")->required()->value_name("NODE");
  auto* cell = add_file_arguments(command);
  command->example = "/app/config";
  command->run = [=] { return run_with(*cell, [&](CellRun& run) { start(run, *node); }); };
}

}  // namespace

void declare_ls(CommandLine* command) {
  struct Arguments {
    std::string name;
    bool with_stat = false;
    bool recursive = false;
  };
  auto* arguments = command->make<Arguments>();
  command->add_option("name", arguments->name, "path of the directory")->required()->value_name("NODE");
  command->add_flag("--long,-l", arguments->with_stat,
                    "show each node's kind, size, modification time and lock generation");
  command->add_flag("--recursive,-R", arguments->recursive, "list subdirectories recursively");
  auto* cell = add_file_arguments(command);
  command->example = "-l /app";
  command->run = [=] {
    return run_with(*cell,
                    [&](CellRun& run) { run_ls(run, arguments->name, arguments->with_stat, arguments->recursive); });
  };
}

void declare_cat(CommandLine* command) {
  declare_reader(command, run_cat);
}

void declare_stat(CommandLine* command) {
  declare_reader(command, run_stat);
}

void declare_put(CommandLine* command) {
  struct Arguments {
    PutOptions put;
    std::string contents;
    std::string file;
    std::string generation;
  };
  auto* arguments = command->make<Arguments>();
  command->add_option("name", arguments->put.name, "path of the file")->required()->value_name("NODE");
  Option* contents =
      command->add_option("contents", arguments->contents, "new contents of the file, or - to read standard input")
          ->value_name("CONTENTS");
  Option* file = command->add_option("--file", arguments->file, "read the contents from this local file")
                     ->value_name("FILE")
                     ->excludes(contents);
  command->add_flag("--directory,-d", arguments->put.directory, "create a directory")
      ->excludes(contents)
      ->excludes(file);
  command->add_flag("--parents,-p", arguments->put.parents, "create missing parent directories");
  Option* fresh = command->add_flag("--new", arguments->put.fresh, "fail if the node exists");
  Option* generation =
      command
          ->add_option("--generation", arguments->generation,
                       "write only if the file has this content generation (version), which `conclave stat` shows")
          ->value_name("GENERATION");
  generation->excludes(fresh)->excludes(command->find("--directory"));
  auto* cell = add_file_arguments(command);
  command->example = "-p /app/greeting hello";
  command->run = [=] {
    PutOptions put = arguments->put;
    if (generation->given) {
      size_t used = 0;
      try {
        put.generation = std::stoull(arguments->generation, &used, 0);
      } catch (const std::exception&) {
        used = 0;
      }
      if (used == 0 || used != arguments->generation.size() || *put.generation == 0) {
        return refuse(fmt::format("\"{}\" is not a valid generation number", arguments->generation));
      }
    }
    if (file->given) {
      auto text = os::read_whole_file(arguments->file);
      if (!text) return refuse(fmt::format("{}: {}", arguments->file, text.error().message));
      put.contents = *std::move(text);
    } else if (!contents->given && !put.directory) {
      return refuse("the file's contents are required: give them as an argument, or - for standard input");
    } else if (arguments->contents == "-") {
      put.contents.assign(std::istreambuf_iterator<char>(std::cin), {});
    } else {
      put.contents = arguments->contents;
    }
    return run_with(*cell, [&](CellRun& run) { run_put(run, put); });
  };
}

void declare_rm(CommandLine* command) {
  auto* options = command->make<RemoveOptions>();
  command->add_option("name", options->name, "path of the node")->required()->value_name("NODE");
  command->add_flag("--recursive,-r", options->recursive, "remove the node and all its descendants");
  command->add_flag("--force,-f", options->missing_is_good, "succeed even if the node does not exist");
  auto* cell = add_file_arguments(command);
  command->example = "-r /app";
  command->run = [=] { return run_with(*cell, [&](CellRun& run) { run_rm(run, *options); }); };
}

void declare_acl(CommandLine* command) {
  struct Arguments {
    std::string name;
    std::string action = "get";
    std::string read, write, change;
    bool force = false;
  };
  auto* arguments = command->make<Arguments>();
  command->add_option("name", arguments->name, "path of the node")->required()->value_name("NODE");
  command->add_option("action", arguments->action, "get (default) or set")->choices({"get", "set"});
  Option* read = command
                     ->add_option("--read", arguments->read,
                                  "name of the ACL whose members may read the node (only for `acl set`)")
                     ->value_name("NAME");
  Option* write = command
                      ->add_option("--write", arguments->write,
                                   "name of the ACL whose members may write and lock the node (only for `acl set`)")
                      ->value_name("NAME");
  Option* change = command
                       ->add_option("--change-acl", arguments->change,
                                    "name of the ACL whose members may change permissions (only for `acl set`)")
                       ->value_name("NAME");
  command->add_flag("--force,-f", arguments->force,
                    "accept a missing or empty ACL file, which grants no access (only for `acl set`)");
  auto* cell = add_file_arguments(command);
  command->example = "/app/config set --write operators";
  command->run = [=] {
    AclSetOptions wanted{.read = {}, .write = {}, .change_acl = {}, .force = arguments->force};
    if (read->given) wanted.read = arguments->read;
    if (write->given) wanted.write = arguments->write;
    if (change->given) wanted.change_acl = arguments->change;
    const bool any = wanted.read || wanted.write || wanted.change_acl;
    if (any != (arguments->action == "set"))
      return refuse(
          "wrong options: `acl set` requires --read, --write or --change-acl, and `acl get` accepts none of these "
          "options");
    return run_with(*cell, [&](CellRun& run) {
      for (const chubby::CellReplicas& listed : run.options().cells) wanted.cells.push_back(listed.name);
      if (any) return run_acl_set(run, arguments->name, wanted);
      run_acl_get(run, arguments->name);
    });
  };
}

}  // namespace conclave::cli
