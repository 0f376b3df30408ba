#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <utility>

#include "base/codec/base64.h"
#include "base/codec/text.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/json_text.h"
#include "wire/etcd/schema.h"

namespace conclave::wire::etcd {
namespace {

using schema::kIs;

class JsonWriter {
 public:
  explicit JsonWriter(Bytes* out, std::span<Gap> gaps = {}, bool measures = false)
      : out_(*out), gaps_(gaps), measures_(measures) {}

  // The bytes of keys and values that were only measured.
  size_t omitted() const { return omitted_; }

  template <class T>
  void operator()(uint32_t, std::string_view name, const T& field) {
    if constexpr (kIs<T, schema::Choice>) {
      if (const auto* const chosen = std::get_if<typename T::Chosen>(&field.of)) member(name, *chosen);
    } else if constexpr (kIs<T, std::optional>) {
      field ? member(name, *field) : leave_gap(name, &field, "", "");
    } else if constexpr (kIs<T, schema::Text>) {
      if (!field.value.empty()) member(name, field);
    } else if constexpr (kIs<T, std::vector>) {
      field.empty() ? leave_gap(name, &field, "[", "]") : member(name, field);
    } else if constexpr (schema::OneOf<T, Bytes, BytesView>) {
      if (!field.empty()) member(name, field);
    } else if constexpr (std::is_scalar_v<T>) {
      if (field != T{}) member(name, field);
    } else {
      member(name, field);
    }
  }

  template <class T>
  void put(const T& value) {
    if constexpr (std::is_same_v<T, bool>) {
      out_ += "true";
    } else if constexpr (std::is_enum_v<T>) {
      constexpr auto kNames = schema::names_of(T{});
      const auto number = std::to_underlying(value);
      std::cmp_less(number, kNames.size()) && number >= 0 ? put_text(kNames[static_cast<size_t>(number)]) : put(number);
    } else if constexpr (std::is_integral_v<T>) {
      put_number(fmt::format_int(value), sizeof(T) == 8);
    } else if constexpr (schema::OneOf<T, Bytes, BytesView>) {
      out_ += '"';
      measures_ ? static_cast<void>(omitted_ += (value.size() + 2) / 3 * 4) : base64_append(value, &out_);
      out_ += '"';
    } else if constexpr (std::is_same_v<T, schema::Text<std::string>>) {
      put_text(value.value);
    } else if constexpr (kIs<T, schema::Text>) {
      put_list(value.value, [&](const std::string& text) { put_text(text); });
    } else if constexpr (kIs<T, std::vector>) {
      put_list(value, [&](const auto& item) { put(item); });
    } else {
      out_ += '{';
      schema::fields_to_write(value, *this);
      out_ += '}';
    }
  }

 private:
  template <class T>
  void member(std::string_view name, const T& value) {
    put_name(name);
    put(value);
  }
  void leave_gap(std::string_view name, const void* field, std::string_view open, std::string_view close) {
    if (gaps_.empty() || gaps_.front().field != field) return;
    Gap& gap = gaps_.front();
    gaps_ = gaps_.subspan(1);
    gap.offset = out_.size();
    if (gap.bytes == 0) return;
    put_name(name);
    gap.offset = out_.append(open).size();
    out_.append(close);
  }
  void put_name(std::string_view name) { out_.append(out_.back() == '{' ? "\"" : ",\"").append(name).append("\":"); }
  void put_text(std::string_view text) { write_json_string(text, &out_); }
  void put_number(const fmt::format_int& digits, bool as_text) {
    if (as_text) out_ += '"';
    out_.append(digits.data(), digits.size());
    if (as_text) out_ += '"';
  }
  void put_list(const auto& items, const auto& put_item) {
    out_ += '[';
    for (const auto& item : items) {
      if (&item != &items.front()) out_ += ',';
      put_item(item);
    }
    out_ += ']';
  }

  Bytes& out_;
  std::span<Gap> gaps_;  // that are still to come
  const bool measures_;
  size_t omitted_ = 0;
};

// As it is, or in camelCase.
bool is_name(std::string_view given, std::string_view name) {
  if (given == name) return true;
  if (given.size() >= name.size() || given.empty() || given.front() != name.front()) return false;
  std::string camel;
  for (size_t i = 0; i < name.size(); ++i) camel += name[i] == '_' ? static_cast<char>(name[++i] - 'a' + 'A') : name[i];
  return given == camel;
}

class JsonReader {
 public:
  JsonReader(BytesView text, size_t items_max) : in_(text), items_left_(items_max) {}

  JsonScanner& in() { return in_; }
  // The field in which the first fault is; empty: none.
  std::string_view field() const { return field_; }

  template <class T>
  void take(T& field) {
    if constexpr (kIs<T, schema::Choice>) {
      take(field.of.template emplace<typename T::Chosen>());
    } else if constexpr (kIs<T, std::optional>) {
      take(field.emplace());
    } else if constexpr (std::is_same_v<T, schema::Text<std::string>>) {
      field.value = in_.string();
    } else if constexpr (kIs<T, schema::Text>) {
      take_list([&] { field.value.emplace_back(in_.string()); });
    } else if constexpr (kIs<T, std::vector>) {
      take_list([&] { take(field.emplace_back()); });
    } else if constexpr (std::is_same_v<T, Bytes>) {
      take_bytes(&field);
    } else if constexpr (std::is_same_v<T, bool>) {
      field = take_truth();
    } else if constexpr (std::is_enum_v<T>) {
      field = static_cast<T>(take_enumerator(schema::names_of(T{})));
    } else if constexpr (std::is_integral_v<T>) {
      field = take_number<T>(text_or_word());
    } else {
      take_message(field);
    }
  }

 private:
  template <class Message>
  void take_message(Message& message) {
    if (++depth_ > schema::kDepthMax) in_.fail("the JSON is nested too deeply");
    in_.expect('{');
    for (bool more = !in_.take('}'); more; more = goes_on('}')) {
      const std::string_view given = in_.string();
      in_.expect(':');
      bool known = in_.peek() == 'n' && in_.word() == "null";
      auto take_if_named = [&](uint32_t, std::string_view name, auto&& field) {
        if (known || !is_name(given, name)) return;
        known = true;
        take(field);
        if (!in_.ok() && field_.empty()) field_ = name;
      };
      schema::fields(message, take_if_named);
      if (!known) in_.skip_value(schema::kDepthMax);
    }
    --depth_;
  }

  void take_list(const auto& take_item) {
    in_.expect('[');
    for (bool more = !in_.take(']'); more && in_.ok(); more = goes_on(']')) {
      if (items_left_-- == 0) in_.fail("the repeated fields of the message have too many elements");
      take_item();
    }
  }

  bool goes_on(char last) {
    if (in_.take(',')) return true;
    in_.expect(last);
    return false;
  }

  void take_bytes(Bytes* bytes) {
    const std::string_view text = in_.string();
    // Without its padding, text that someone forgot to encode would often pass as other bytes.
    const auto signs =
        text.size() - static_cast<size_t>(std::ranges::count(text, '\n') + std::ranges::count(text, '\r'));
    auto decoded = base64_decode(text);
    if (!decoded || signs % 4 != 0 || text.contains(' ')) return in_.fail("keys and values must be in padded Base64");
    *bytes = *std::move(decoded);
  }

  bool take_truth() {
    const std::string_view word = in_.word();
    if (word != "true" && word != "false") in_.fail("true or false is expected");
    return word == "true";
  }

  std::string_view text_or_word() { return in_.peek() == '"' ? in_.string() : in_.word(); }

  template <class T>
  T take_number(std::string_view text) {
    const auto number = parse_number<T>(text);
    if (!number) in_.fail("a whole number is expected");
    return number.value_or(0);
  }

  int32_t take_enumerator(std::span<const std::string_view> names) {
    if (in_.peek() != '"') return take_number<int32_t>(in_.word());
    const auto named = std::ranges::find(names, in_.string());
    if (named == names.end()) in_.fail(fmt::format("one of {} is expected", fmt::join(names, ", ")));
    return static_cast<int32_t>(named - names.begin());
  }

  JsonScanner in_;
  size_t items_left_;
  int depth_ = 0;
  std::string_view field_;
};

}  // namespace

template <class Message>
void write_json(const Message& message, Bytes* out) {
  JsonWriter(out).put(message);
}

template <class Message>
Result<Message> read_json(BytesView in) {
  Message message;
  if (trimmed(in, " \n\r\t").empty()) return message;
  JsonReader reader(in, schema::kItemsMaxOf<Message>);
  reader.take(message);
  if (reader.in().ok()) return message;
  const std::string where = reader.field().empty() ? "" : fmt::format(" at {}", reader.field());
  return fail(ErrorKind::invalid_argument, fmt::format("the JSON cannot be read{}: {}", where, reader.in().fault()));
}

#define CONCLAVE_INSTANCES(Message)                 \
  template void write_json(const Message&, Bytes*); \
  template Result<Message> read_json(BytesView);
CONCLAVE_ETCD_MESSAGES(CONCLAVE_INSTANCES)
#undef CONCLAVE_INSTANCES

template <class Message>
Bytes json_with_gaps(const Message& message, std::span<Gap> gaps) {
  Bytes out;
  JsonWriter(&out, gaps).put(message);
  return out;
}

template <class Item>
size_t write_json_item(const Item& item, bool is_first, bool measures, Bytes* out) {
  const size_t before = out->size();
  if (!is_first) *out += ',';
  JsonWriter writer(out, {}, measures);
  writer.put(item);
  return out->size() - before + writer.omitted();
}

#define CONCLAVE_INSTANCE(Message) template Bytes json_with_gaps(const Message&, std::span<Gap>);
CONCLAVE_ETCD_LONG_MESSAGES(CONCLAVE_INSTANCE)
#undef CONCLAVE_INSTANCE
#define CONCLAVE_INSTANCE(Item) template size_t write_json_item(const Item&, bool, bool, Bytes*);
CONCLAVE_ETCD_ITEMS(CONCLAVE_INSTANCE)
#undef CONCLAVE_INSTANCE

}  // namespace conclave::wire::etcd
