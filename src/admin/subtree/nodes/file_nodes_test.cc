#include "admin/subtree/nodes/file_nodes.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/random.h"
#include "state/tree/path.h"

namespace conclave::cli::file_nodes_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

const client::Acl kOpen = FileNode().acl;

std::string utf16(std::string_view ascii, bool big_endian) {
  std::string out = big_endian ? "\xFE\xFF" : "\xFF\xFE";
  for (const char c : ascii) out += big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return out;
}

std::string error_of(std::string_view text) {
  const auto nodes = read_nodes(text);
  return nodes ? "" : nodes.error().message;
}

// What is there, without the lines.
std::string shown(std::string_view text) {
  const auto nodes = read_nodes(text);
  if (!nodes) return nodes.error().message;
  std::string out;
  for (const auto& [path, node] : *nodes) out += path + "=" + node.data + ";";
  return out;
}

TEST(FileNodes, ALineIsForPeopleAndForPrograms) {
  EXPECT_EQ(line_of("/a", "", kOpen), R"({"path":"/a","data":""})");
  EXPECT_EQ(line_of("/ä", "one\n\t\"two\" \\ \x1b\x7f\xc2\x9b ö", kOpen),
            R"({"path":"/ä","data":"one\n\t\"two\" \\ \u001b\u007f\u009b ö"})");
  EXPECT_EQ(line_of("/b", std::string("\xff\0\1\2", 4), kOpen), R"({"path":"/b","data_base64":"/wABAg=="})");
  EXPECT_EQ(line_of("/c", "x", {{1, "world", "anyone"}, {31, "digest", "ann:h="}}),
            R"({"path":"/c","data":"x","acl":["world:anyone:r","digest:ann:h=:cdrwa"]})");
  EXPECT_EQ(line_of("/d", "", kOpen, 30), R"({"path":"/d","data":"","next_number":30})");
}

TEST(FileNodes, WhatIsWrittenIsRead) {
  Random random(20261221);
  const std::vector<std::string> pieces = {"a", "\n",       "\r\n", "\"", "\\", "\\u00a0", "\t",   "{", "}",     "[",
                                           "#", "\xC2\xA0", "ö",    "€",  "😀", "\x7f",    "\xff", ",", "\xc3 ", " "};
  for (int round = 0; round < 500; ++round) {
    FileNodes nodes;
    std::string text;
    for (uint64_t left = random.below(5); left > 0; --left) {
      std::string data;
      for (uint64_t more = random.below(8); more > 0; --more) data += pieces[random.below(pieces.size())];
      if (random.below(4) == 0) data += '\0';
      client::Acl acl = kOpen;
      if (random.below(2) == 0) acl = {{static_cast<int32_t>(random.below(32)), "x509", "CN=a, O=\"b:c\""}};
      const std::string path = "/n\xC2\xBF" + std::to_string(random.below(1000));
      nodes[path] = {.data = data, .acl = acl};
    }
    for (const auto& [path, node] : nodes) text += line_of(path, node.data, node.acl) + "\n";
    const auto read = read_nodes(text);
    ASSERT_TRUE(read) << read.error().message << "\n" << text;
    ASSERT_EQ(read->size(), nodes.size());
    for (const auto& [path, node] : *read) {
      EXPECT_EQ(node.data, nodes[path].data) << text;
      EXPECT_EQ(node.acl, nodes[path].acl) << text;
    }
  }
}

TEST(FileNodes, FilesAsPeopleAndProgramsSaveThem) {
  const std::string plain = "{\"path\":\"/a\",\"data\":\"1\"}\n{\"path\":\"/b\",\"data\":\"2\"}\n";
  const std::string nodes = "/a=1;/b=2;";
  EXPECT_EQ(shown(plain), nodes);
  EXPECT_EQ(shown("\xEF\xBB\xBF" + plain), nodes);
  EXPECT_EQ(shown(utf16(plain, false)), nodes);
  EXPECT_EQ(shown(utf16(plain, true)), nodes);
  EXPECT_EQ(shown(utf16(plain, false).substr(2)), nodes) << "without a mark";
  EXPECT_EQ(shown("# of the test cell\r\n\r\n  {\"PATH\" : \"/b\", \"Data\" : \"2\"}\r\n// "
                  "more\r{\"data\":\"1\",\"path\":\"/a\"}"),
            nodes);
  EXPECT_EQ(shown("[\n  {\n    \"path\": \"/a\",\n    \"data\": \"1\"\n  },\n  {\n    \"data-base64\": \"Mg\",\n    "
                  "\"path\": \"/b\"\n  }\n]\n"),
            nodes);
  EXPECT_EQ(shown("{\"path\":\"/a\",\"data\":\"\xC2\xA0\"}"), "/a=\xC2\xA0;") << "no space";
  EXPECT_EQ(shown(std::string("\xFF\xFE") + utf16("{\"path\":\"/a\",\"data\":\"", false).substr(2) +
                  std::string("\xA0\0", 2) + utf16("\"}", false).substr(2)),
            "/a=\xC2\xA0;");
  EXPECT_EQ(shown(""), "");
}

TEST(FileNodes, KindsOfNodes) {
  const auto nodes = read_nodes(R"({"path":"/a","data":"","container":true}{"path":"/b","data":"","ttl_ms":5000})");
  ASSERT_TRUE(nodes);
  EXPECT_TRUE(nodes->at("/a").container);
  EXPECT_EQ(nodes->at("/b").ttl_ms, 5000);
}

TEST(FileNodes, TheNextNumber) {
  const auto nodes = read_nodes(line_of("/a", "", kOpen, 30));
  ASSERT_TRUE(nodes);
  EXPECT_EQ(nodes->at("/a").next_number, 30);
}

TEST(FileNodes, WhatIsWrongIsNamedWithItsLine) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"{\"path\":\"/a\",\"data\":\"\"}\npath,data\n",
       "line 2: expected { to begin a node or # to begin a comment, but found \"path,data\""},
      {"\n{\"path\":\"/a\",\"data\":1}", "line 2: data must be a string in quotes"},
      {R"({"path":"/a"})", "line 1: /a has no data: for an empty node, write \"data\":\"\""},
      {R"({"path":"/a","data":"","data_base64":""})",
       "line 1: /a has both data and data_base64, but only one of these fields is allowed"},
      {R"({"data":""})", "line 1: the node has no \"path\" field"},
      {R"({"path":"a","data":""})", "line 1: \"a\": a path must begin with a slash"},
      {R"({"path":"/a/","data":""})", "line 1: \"/a/\": a path must not end with a slash"},
      {R"({"path":"/a/../b","data":""})", "line 1: \"/a/../b\": this is not a valid node path"},
      {R"({"path":"/a","dat":""})", "line 1: unknown field \"dat\": did you mean data"},
      {R"({"path":"/a","path":"/b","data":""})", "line 1: a field appears twice"},
      {R"({"path":"/a","Path":"/b","data":""})", "line 1: a field appears twice"},
      {"{\"path\":\"/a\",\"data\":\"\"}\n\n{\"path\":\"/a\",\"data\":\"x\"}", "line 3: /a already appears in line 1"},
      {R"({"path":"/a","data_base64":"a"})", "line 1: data_base64 is cut off"},
      {R"({"path":"/a","data_base64":"a-b="})", "line 1: data_base64 is not Base64"},
      {R"({"path":"/a","data":"","acl":"world:anyone:r"})",
       "line 1: acl must be a list of strings, such as [\"world:anyone:r\"]"},
      {R"({"path":"/a","data":"","acl":["anyone"]})", "line 1: \"anyone\" in acl is not of the form"},
      {R"({"path":"/a","data":"","acl":["world:anyone:rx"]})",
       "line 1: \"world:anyone:rx\" in acl: permissions must be letters"},
      {R"({"path":"/a","data":"","acl":["digest:ann:x:r"]})", "line 1: \"digest:ann:x:r\" in acl has no password hash"},
      {R"({"path":"/a","data":"","ttl_ms":0})", "line 1: ttl_ms must be a number from 1 to"},
      {R"({"path":"/a","data":"","ttl_ms":-1})", "line 1: ttl_ms must be a number from 1 to"},
      {R"({"path":"/a","data":"","next_number":2147483648})",
       "line 1: next_number must be a number from 1 to 2147483647"},
      {R"({"path":"/a","data":"","ttl_ms":1,"container":true})",
       "line 1: /a: a container node cannot have a time to live"},
      {"[{\"path\":\"/a\",\"data\":\"\"},\n",
       "line 1: the list that begins here is not closed: the file may be truncated"},
      {"{\"path\":\"/a\",\"data\":\"\"}\n{\"path\":\"/b\",", "line 2: the node that begins here is not closed"},
      {"{\"path\":\"/a\",\n\"data\":\"x}\n", "line 2: a closing quote is missing"},
      {"{\"path\":\"/a\",\n\"data\" \"x\"}\n", "line 1: invalid JSON, 1 lines further"},
      {"{\"path\":\"/a\",\"data\":\"M\xFCller\"}\n", "line 1: the text is neither UTF-8 nor UTF-16"},
      {"{{{{{{{{{{{{{{{{{{{{{{{{{{{{{", "line 1: braces or brackets are nested too deeply"},
  };
  for (const auto& [text, error] : cases) EXPECT_THAT(error_of(text), StartsWith(error)) << text;
  EXPECT_THAT(error_of(std::string("\x7f"
                                   "ELF\0\0\0\0",
                                   8)),
              HasSubstr("not a text file"));
}

TEST(FileNodes, TheTextComesInPieces) {
  std::string text = "# a comment\n[";
  for (int n = 0; n < 4000; ++n) {
    text += fmt::format("{}{{\"path\":\"/ö{:05}\",{}\"data\":\"\xC2\xA0{{\\\"{}\"}}", n == 0 ? "" : ",\r\n", n,
                        n % 3 == 0 ? "\n" : "", n);
  }
  text += "]";
  const auto whole = read_nodes(text);
  ASSERT_TRUE(whole) << whole.error().message;
  ASSERT_EQ(whole->size(), 4000u);
  EXPECT_EQ(whole->at("/ö00007").data, "\xC2\xA0{\"7");
  Random random(7);
  for (const size_t most : {1u, 100u, 100'000u}) {
    NodesReader reader;
    for (size_t at = 0; at < text.size();) {
      const size_t size = 1 + random.below(most);
      ASSERT_TRUE(reader.add(std::string_view(text).substr(at, size)));
      at += size;
    }
    const auto pieces = reader.end();
    ASSERT_TRUE(pieces) << pieces.error().message;
    ASSERT_EQ(pieces->size(), whole->size());
    for (const auto& [path, node] : *whole) {
      EXPECT_EQ(pieces->at(path).data, node.data);
      EXPECT_EQ(pieces->at(path).line, node.line);
    }
  }
}

// What is no text of nodes may have no end.
TEST(FileNodes, TheBeginningTellsWhatIsSomethingElse) {
  for (const char* const text : {"y\n", "y", "{", "\xFF\xFEy"}) {
    NodesReader reader;
    size_t bytes = 0;
    while (bytes < 1'000'000 && reader.add(text)) bytes += std::string_view(text).size();
    EXPECT_LT(bytes, 100'000u) << text;
  }
}

TEST(FileNodes, MovedUnderAnotherNode) {
  const FileNodes moved =
      moved_under(read_nodes(R"({"path":"/","data":"r"}{"path":"/a","data":"1"})").value(), "/copy");
  ASSERT_EQ(moved.size(), 2u);
  EXPECT_EQ(moved.at("/copy").data, "r");
  EXPECT_EQ(moved.at("/copy/a").data, "1");
}

}  // namespace
}  // namespace conclave::cli::file_nodes_test
