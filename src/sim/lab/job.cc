#include "sim/lab/job.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/codec/text.h"
#include "base/printing/json.h"
#include "consensus/factory/factory.h"
#include "settings/spelling/text_encoding.h"

namespace conclave::cli::lab {

Result<Job> parse_job(std::string_view text) {
  const auto wrong = [](std::string why) { return fail(ErrorKind::invalid_argument, std::move(why)); };
  const auto json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) return wrong("send an object of JSON: {\"script\": TEXT, \"seed\": NUMBER, \"engine\": NAME}");
  const auto script = json.find("script");
  if (script == json.end() || !script->is_string()) return wrong("there is no script");
  auto decoded = settings::decode_text(script->get<std::string>());
  if (!decoded) return wrong("the script " + decoded.error().message);
  Job job{.script = *std::move(decoded)};
  if (job.script.size() > Job::kScriptMax) {
    return wrong(fmt::format("the script has {} bytes, and {} are allowed", job.script.size(), Job::kScriptMax));
  }
  if (const auto seed = json.find("seed"); seed != json.end() && !seed->is_null()) {
    if (!seed->is_number_integer()) return wrong("the seed is no whole number");
    job.more_seed = seed->get<int64_t>();
  }
  if (const auto engine = json.find("engine"); engine != json.end() && !engine->is_null()) {
    if (!engine->is_string()) return wrong("the engine is no name");
    const auto kind = consensus::parse_engine_kind(engine->get<std::string>());
    if (!kind) return std::unexpected(kind.error());
    job.engine = *kind;
  }
  return job;
}

Outcome wrong_script(std::string_view message) {
  std::string_view rest = message;
  if (rest.starts_with("line ")) {
    rest.remove_prefix(5);
    const auto line = parse_number<size_t>(take_until(':', &rest));
    if (line && rest.starts_with(' ')) return {.recording = {}, .error = std::string(rest.substr(1)), .line = line};
  }
  return {.recording = {}, .error = std::string(message)};
}

Outcome broken_off(std::string recording, std::string_view why) {
  constexpr std::string_view kEvent = "\n{\"t\":";
  const size_t last = recording.rfind(kEvent);
  std::string_view time = "0";
  if (last != std::string::npos) {
    time = std::string_view(recording).substr(last + kEvent.size());
    time = take_until(',', &time);
  }
  recording += fmt::format("{{\"t\":{},\"found\":{}}}\n", std::string(time), json_string(why));
  return {.recording = std::move(recording)};
}

}  // namespace conclave::cli::lab
