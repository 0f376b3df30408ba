// Nodes as text: a line of JSON for each, sorted by path, such that equal trees are equal files. What is read may also
// be written by people and by programs: docs/reference/command-line.md, "export and import". Pure.
//
//   {"path":"/app/a","data":"some text\n"}
//   {"path":"/app/b","data_base64":"/wA=","acl":["world:anyone:r","digest:ann:4f...=:cdrwa"]}
//   {"path":"/app/queue","data":"","next_number":30}
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "admin/subtree/nodes/json_objects.h"
#include "base/bytes.h"
#include "base/result.h"
#include "client/subtree/nodes.h"
#include "client/zookeeper/types.h"

namespace conclave::cli {

using subtree::FileNode;
using subtree::FileNodes;

// One line, without its end. The kind is not told. REQUIRES: `path` is UTF-8.
std::string line_of(std::string_view path, BytesView data, const client::Acl& acl, int64_t next_number = 0);

// Every node of a file, as editors and programs save it. Its text comes in pieces of any size, and is not kept but
// where it has no line ends. Errors: invalid_argument, with the line and what is wrong there; what is something else is
// found out by its beginning.
class NodesReader {
 public:
  Result<> add(std::string_view bytes);
  Result<FileNodes> end();

 private:
  Result<> take(std::string_view bytes);

  std::string held_;      // of the last line
  bool begun_ = false;    // the beginning was looked at
  bool is_wide_ = false;  // UTF-16 or UTF-32: `held_` is all there is
  JsonObjects objects_;
  FileNodes nodes_;
};
Result<FileNodes> read_nodes(std::string_view bytes);

// The same nodes below `place`: "/a" is at "/place/a" then, and "/" at "/place".
FileNodes moved_under(FileNodes nodes, const std::string& place);

}  // namespace conclave::cli
