// Reads fields of JSON objects that may lack them, or have other types. Pure.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace conclave::takeover {

// Returns null if the text is malformed, or nested more deeply than any message here.
inline nlohmann::json parse_json(std::string_view text) {
  constexpr int kDepthMax = 8;
  const auto is_shallow = [](int depth, nlohmann::json::parse_event_t, const nlohmann::json&) {
    return depth <= kDepthMax;
  };
  nlohmann::json json = nlohmann::json::parse(text, is_shallow, /*allow_exceptions=*/false);
  return json.is_discarded() ? nlohmann::json() : json;
}

inline std::string json_text(const nlohmann::json& json) {
  return json.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

inline const nlohmann::json& field(const nlohmann::json& object, const char* name) {
  static const nlohmann::json null;
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

inline uint64_t number_of(const nlohmann::json& value) {
  return value.is_number_unsigned() ? value.get<uint64_t>() : 0;
}

inline std::string text_of(const nlohmann::json& value) {
  return value.is_string() ? value.get<std::string>() : "";
}

}  // namespace conclave::takeover
