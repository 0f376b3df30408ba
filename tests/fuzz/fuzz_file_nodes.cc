// Texts of `conclave import`: any bytes give nodes or one error that names a line. What is read and written again is
// read as the same, and its text does not change any more.
#include "admin/subtree/nodes/file_nodes.h"
#include "input.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  using fuzz::require;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto nodes = cli::read_nodes(bytes);
  if (!nodes) {
    const std::string& why = nodes.error().message;
    require(why.starts_with("line ") || why.starts_with("is not a text file"), "an error names its line");
    return 0;
  }
  std::string text;
  for (const auto& [path, node] : *nodes) text += cli::line_of(path, node.data, node.acl, node.next_number) + "\n";
  const auto again = cli::read_nodes(text);
  require(again && again->size() == nodes->size(), "what is written can be read");
  std::string same;
  for (const auto& [path, node] : *again) {
    const auto before = nodes->find(path);
    require(before != nodes->end() && before->second.data == node.data && before->second.acl == node.acl &&
                before->second.next_number == node.next_number,
            "nodes survive being written");
    same += cli::line_of(path, node.data, node.acl, node.next_number) + "\n";
  }
  require(same == text, "equal nodes are equal text");
  return 0;
}
