// What all calls of Consul's HTTP API share: parameters, durations, and the form of responses. Pure.
#pragma once

#include <initializer_list>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "registry/service.h"
#include "wire/http/message.h"

namespace conclave::server::consul {

using Json = nlohmann::json;

// Returns an error for a parameter that is neither among `known` nor one that every call accepts.
Result<> check_parameters(const http::Request& request, std::initializer_list<std::string_view> known);
// Returns an empty string if the request lacks the parameter.
std::string parameter(const http::Request& request, const std::string& name);
// A parameter without a value is true, and a missing one false.
Result<bool> flag(const http::Request& request, const std::string& name);
// Returns the rest of the path, if it begins with `prefix`.
std::optional<std::string> path_after(const http::Request& request, std::string_view prefix);

// Parses Go's notation, such as "1m30s" or "2.5h". Returns nothing for a negative duration or one of over ten years.
std::optional<Duration> parse_duration(std::string_view text);

std::string_view status_text(registry::Status status);
std::optional<registry::Status> parse_status(std::string_view text);

std::unexpected<Error> bad_request(std::string why);
// The kind of the error determines the status.
http::Response error_response(const Error& error);
http::Response json_response(const http::Request& request, const Json& json);

}  // namespace conclave::server::consul
