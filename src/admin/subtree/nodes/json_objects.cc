#include "admin/subtree/nodes/json_objects.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/printing/printable.h"

namespace conclave::cli {
namespace {

constexpr size_t kDepthMax = 8;  // a node needs three
constexpr size_t kQuotedMax = 40;

}  // namespace

std::unexpected<Error> wrong_line(size_t line, std::string_view why) {
  return fail(ErrorKind::invalid_argument, fmt::format("line {}: {}", line, why));
}

void JsonObjects::add(std::string_view text) {
  const size_t done = depth_ > 0 ? begin_ : at_;
  text_.erase(0, done).append(text);
  at_ -= done;
  begin_ = 0;
}

Result<std::string_view> JsonObjects::next() {
  if (depth_ > 0) return take_object();
  for (; at_ < text_.size(); ++at_) {
    const char c = text_[at_];
    if (c == '{') {
      begin_ = at_;
      object_line_ = line_;
      return take_object();
    }
    if (c == '\n') {
      ++line_;
    } else if (c == '#' || text_.compare(at_, 2, "//") == 0) {
      at_ = std::min(text_.find('\n', at_), text_.size()) - 1;
    } else if (c == '[') {
      if (list_line_ != 0) return wrong_line(line_, "lists of nodes cannot be nested");
      list_line_ = line_;
    } else if (c == ']') {
      if (list_line_ == 0) return wrong_line(line_, "found ] without a matching [");
      list_line_ = 0;
    } else if (c != ' ' && c != '\t' && c != ',') {
      const std::string rest = text_.substr(at_, std::min(text_.find('\n', at_) - at_, kQuotedMax));
      return wrong_line(
          line_, fmt::format("expected {{ to begin a node or # to begin a comment, but found \"{}\"", printable(rest)));
    }
  }
  return std::string_view();
}

Result<> JsonObjects::end() const {
  if (depth_ > 0) return wrong_line(object_line_, "the node that begins here is not closed: the file may be truncated");
  if (list_line_ != 0)
    return wrong_line(list_line_, "the list that begins here is not closed: the file may be truncated");
  return {};
}

Result<std::string_view> JsonObjects::take_object() {
  for (; at_ < text_.size(); ++at_) {
    const char c = text_[at_];
    if (c == '\n') {
      if (in_quotes_)
        return wrong_line(line_, "a closing quote is missing: a string cannot span lines (write \\n for a line break)");
      ++line_;
    } else if (in_quotes_) {
      in_quotes_ = c != '"';
      if (c == '\\' && at_ + 1 < text_.size() && text_[at_ + 1] != '\n') ++at_;
    } else if (c == '"') {
      in_quotes_ = true;
    } else if (c == '{' || c == '[') {
      if (++depth_ > kDepthMax) return wrong_line(line_, "braces or brackets are nested too deeply");
    } else if ((c == '}' || c == ']') && --depth_ == 0) {
      ++at_;
      return std::string_view(text_).substr(begin_, at_ - begin_);
    }
  }
  return std::string_view();
}

}  // namespace conclave::cli
