// etcd's YAML file. Only this file uses LibYAML.
#include <fmt/format.h>
#include <set>
#include <span>
#include <utility>
#include <yaml.h>

#include "admin/etcd/convert/catalog.h"
#include "admin/etcd/convert/sources.h"
#include "base/assert.h"
#include "base/codec/text.h"

namespace conclave::cli::etcd_convert {
namespace {

constexpr std::string_view kClientSection = "client-transport-security", kPeerSection = "peer-transport-security";

struct YamlParser {
  explicit YamlParser(std::string_view text) {
    const int is_ready = yaml_parser_initialize(&state);
    CONCLAVE_ASSERT(is_ready != 0);
    yaml_parser_set_input_string(&state, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  }
  ~YamlParser() {
    yaml_document_delete(&document);
    yaml_parser_delete(&state);
  }
  YamlParser(const YamlParser&) = delete;
  YamlParser& operator=(const YamlParser&) = delete;

  yaml_parser_t state{};
  yaml_document_t document{};
};

// Bounds the work before the document is loaded: nesting takes quadratic time, and each alias repeats its text.
bool is_small(std::string_view text) {
  constexpr int kDepthMax = 16, kAliasesMax = 32;
  YamlParser parser(text);
  int depth = 0, aliases = 0;
  for (yaml_event_t event; depth <= kDepthMax && aliases <= kAliasesMax;) {
    if (yaml_parser_parse(&parser.state, &event) == 0) return true;  // Loading reports the error.
    const yaml_event_type_t type = event.type;
    yaml_event_delete(&event);
    if (type == YAML_STREAM_END_EVENT) return true;
    if (type == YAML_SEQUENCE_START_EVENT || type == YAML_MAPPING_START_EVENT) ++depth;
    if (type == YAML_SEQUENCE_END_EVENT || type == YAML_MAPPING_END_EVENT) --depth;
    if (type == YAML_ALIAS_EVENT) ++aliases;
  }
  return false;
}

std::string flag_name(std::string_view section, const std::string& key) {
  if (section.empty()) return current_name(key);
  const bool of_peers = section == kPeerSection;
  if (key.starts_with("allowed-")) return (of_peers ? "peer-cert-" : "client-cert-") + key;
  const std::set<std::string_view> known = {
      "cert-file",        "key-file",        "client-cert-file", "client-key-file",
      "client-cert-auth", "trusted-ca-file", "auto-tls",         "skip-client-san-verification"};
  if (!known.contains(key)) return fmt::format("{}.{}", section, key);
  return of_peers ? "peer-" + key : key;
}

class YamlReader {
 public:
  YamlReader(std::string path, std::string_view text, settings::Problems* problems)
      : path_(std::move(path)), has_tabs_(text.contains("\n\t")), parser_(text), problems_(problems) {}

  GivenSettings read() {
    bool is_first = true;
    while (const yaml_node_t* const root = next_document()) {
      if (std::exchange(is_first, false)) {
        read_mapping(*root, "");
      } else if (!is_null(*root)) {
        problems_->error(line_of(root->start_mark), "etcd reads only the first YAML document: remove the others");
        break;
      }
    }
    return std::move(given_);
  }

 private:
  const yaml_node_t* next_document() {
    yaml_document_delete(&parser_.document);
    if (yaml_parser_load(&parser_.state, &parser_.document) != 0) return yaml_document_get_root_node(&parser_.document);
    const yaml_parser_t& state = parser_.state;
    problems_->error(state.error == YAML_READER_ERROR ? settings::SourceLine{path_} : line_of(state.problem_mark),
                     fmt::format("invalid YAML: {}{}", state.problem == nullptr ? "out of memory" : state.problem,
                                 has_tabs_ ? " (indent with spaces, not tabs)" : ""));
    return nullptr;
  }

  settings::SourceLine line_of(const yaml_mark_t& mark) const { return {path_, static_cast<int>(mark.line) + 1}; }
  const yaml_node_t& node(int index) { return *yaml_document_get_node(&parser_.document, index); }
  bool is_null(const yaml_node_t& one) { return one.type == YAML_SCALAR_NODE && scalar(one).empty(); }

  std::string scalar(const yaml_node_t& one) {
    if (one.type != YAML_SCALAR_NODE) {
      problems_->error(line_of(one.start_mark), "expected a single value");
      return {};
    }
    const std::string_view text(reinterpret_cast<const char*>(one.data.scalar.value), one.data.scalar.length);
    if (one.data.scalar.style == YAML_PLAIN_SCALAR_STYLE && (text == "~" || lower_case(text) == "null")) return {};
    return std::string(trimmed(text, "\n"));
  }

  // Returns the value as a flag would have it.
  std::string value_of(const std::string& name, const yaml_node_t& one) {
    const bool is_opaque = name == "discovery-config" || name == "socket-options" || find_setting(name) == nullptr;
    if (is_opaque) return is_null(one) ? "" : "set";
    if (one.type != YAML_SEQUENCE_NODE) return scalar(one);
    std::string list;
    for (const int item : std::span(one.data.sequence.items.start, one.data.sequence.items.top)) {
      list += (list.empty() ? "" : ",") + scalar(node(item));
    }
    return list;
  }

  void read_mapping(const yaml_node_t& mapping, const std::string& section) {
    if (is_null(mapping)) return;
    if (mapping.type != YAML_MAPPING_NODE) {
      return problems_->error(line_of(mapping.start_mark),
                              "expected `name: value`; a file of variables needs --env-file");
    }
    std::set<std::string> keys;
    for (const yaml_node_pair_t& pair : std::span(mapping.data.mapping.pairs.start, mapping.data.mapping.pairs.top)) {
      const std::string key = lower_case(scalar(node(pair.key)));  // etcd ignores the case
      const settings::SourceLine where = line_of(node(pair.key).start_mark);
      if (key == "apiversion" || key == "services") {
        return problems_->error(where,
                                "this is a Kubernetes manifest or a Compose file: pass etcd's flags after --, and its "
                                "variables with --env-file");
      }
      if (key == "<<") return problems_->error(where, "merge keys (<<) are not supported: write out the settings");
      if (!keys.insert(key).second) return problems_->error(where, key + " is set twice: remove one of them");
      if (section.empty() && (key == kClientSection || key == kPeerSection)) {
        read_mapping(node(pair.value), key);
        continue;
      }
      std::string name = flag_name(section, key);
      Given one{.value = value_of(name, node(pair.value)),
                .spelling = section.empty() ? key : fmt::format("{}.{}", section, key),
                .where = where,
                .is_yaml = true};
      if (section.empty() && is_flag_only(name)) {
        one.obstacle = "etcd ignores this TLS setting at the top level of a YAML file";
        name.insert(0, "top-level.");
      }
      if (!one.value.empty()) given_[name] = std::move(one);
    }
  }

  const std::string path_;
  const bool has_tabs_;
  YamlParser parser_;
  settings::Problems* const problems_;
  GivenSettings given_;
};

}  // namespace

GivenSettings read_yaml_file(const std::string& path, std::string_view text, settings::Problems* problems) {
  if (is_small(text)) return YamlReader(path, text, problems).read();
  problems->error({path}, "the YAML is nested too deeply, or has too many aliases");
  return {};
}

}  // namespace conclave::cli::etcd_convert
