#include "sim/mirror/workload.h"

#include <fmt/format.h>
#include <ranges>

namespace conclave::sim::mirror {
namespace {

constexpr uint64_t kDirectories = 3;
constexpr uint64_t kFiles = 4;  // of each
constexpr uint64_t kValueBytesMax = 300;

std::string at_source(std::string_view below) {
  return fmt::format("{}{}", kOriginal, below);
}

}  // namespace

std::vector<client::Operation> Workload::next(const Subtree& subtree) {
  if (subtree.empty()) return {client::CreateOperation{.path = at_source(""), .data = value()}};
  if (ephemerals_ && random_.chance(1, 20)) {
    return {client::CreateOperation{at_source("/e-"), value(), {.mode = client::CreateMode::ephemeral_sequential}}};
  }
  Subtree after = subtree;
  std::vector<client::Operation> out;
  for (uint64_t n = random_.chance(1, 3) ? random_.between(2, 5) : 1; n > 0; --n) add_operation(&after, &out);
  return out;
}

void Workload::add_operation(Subtree* subtree, std::vector<client::Operation>* out) {
  std::string path = fmt::format("/d{}", random_.below(kDirectories));
  if (subtree->contains(path) && !random_.chance(1, 6)) path += fmt::format("/f{}", random_.below(kFiles));
  const auto [node, is_new] = subtree->try_emplace(path);
  const bool is_leaf = std::next(node) == subtree->end() || !std::next(node)->first.starts_with(path + "/");
  if (is_new) {
    out->emplace_back(client::CreateOperation{.path = at_source(path), .data = value()});
  } else if (is_leaf && random_.chance(1, 2)) {
    subtree->erase(node);
    out->emplace_back(client::RemoveOperation{at_source(path)});
  } else {
    out->emplace_back(client::SetOperation{at_source(path), value()});
  }
}

std::vector<client::Operation> Workload::touch() {
  return {client::SetOperation{at_source(""), value()}};
}

std::vector<client::Operation> Workload::fill(size_t nodes) {
  std::vector<client::Operation> out;
  out.reserve(nodes);
  for (size_t n = 0; n < nodes; ++n) {
    out.emplace_back(client::CreateOperation{.path = at_source(fmt::format("/many{}", n)), .data = value()});
  }
  return out;
}

std::vector<client::Operation> Workload::clear(const Subtree& subtree, bool top) {
  std::vector<client::Operation> out;
  for (const auto& [path, node] : subtree | std::views::reverse) {
    if (top || !path.empty()) out.emplace_back(client::RemoveOperation{at_source(path)});
  }
  return out;
}

std::string Workload::any_path(const Subtree& subtree) {
  return at_source(std::next(subtree.begin(), static_cast<ptrdiff_t>(random_.below(subtree.size())))->first);
}

std::string Workload::value() {
  std::string text = fmt::format("v{} ", ++values_);
  return text.append(random_.below(kValueBytesMax), '.');
}

}  // namespace conclave::sim::mirror
