#include "client/flow/command.h"

#include <utility>

#include "base/codec/text.h"
#include "env/whole_file.h"

namespace conclave::flow {
namespace {

constexpr std::string_view kCommandFile = "command";
constexpr size_t kCommandBytesMax = size_t{1} << 22;  // more than a kernel takes

}  // namespace

Result<> write_command(env::Files& files, const Command& command) {
  Bytes text = command.directory + '\0';
  for (const std::string& argument : command.arguments) text += argument + '\0';
  return env::write_whole(files, kCommandFile, text);
}

Result<Command> read_command(env::Files& files) {
  const auto file = files.open(kCommandFile, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto bytes = (*file)->read_at(0, kCommandBytesMax);
  if (!bytes) return std::unexpected(bytes.error());
  std::string_view text = *bytes;
  Command out;
  out.directory = take_until('\0', &text);
  while (!text.empty()) out.arguments.emplace_back(take_until('\0', &text));
  if (out.arguments.empty())
    return fail(ErrorKind::corrupt, "the command line saved in the flow's data directory is empty");
  return out;
}

}  // namespace conclave::flow
