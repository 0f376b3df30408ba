// Builds a JSON object on one line. Pure.
//
//   JsonObject().text("name", "web").number("nodes", 3).str()  ->  {"name":"web","nodes":3}
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <vector>

#include "base/printing/json.h"

namespace conclave {

class JsonObject {
 public:
  JsonObject& text(std::string_view key, std::string_view value) { return raw(key, json_string(value)); }
  JsonObject& number(std::string_view key, std::integral auto value) { return raw(key, std::to_string(value)); }
  JsonObject& boolean(std::string_view key, bool value) { return raw(key, value ? "true" : "false"); }
  JsonObject& objects(std::string_view key, const std::vector<JsonObject>& values) {
    std::string items;
    for (const JsonObject& value : values) items.append(items.empty() ? "" : ",").append(value.str());
    return raw(key, "[" + items + "]");
  }
  // REQUIRES: `json` is a valid JSON value.
  JsonObject& raw(std::string_view key, std::string_view json) {
    members_.append(members_.empty() ? "" : ",").append(json_string(key)).append(":").append(json);
    return *this;
  }

  std::string str() const { return "{" + members_ + "}"; }

 private:
  std::string members_;
};

}  // namespace conclave
