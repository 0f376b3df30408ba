#include "settings/zoo_cfg/zoo_values.h"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <limits>
#include <optional>

#include "base/codec/text.h"
#include "settings/spelling/scalars.h"

namespace conclave::settings {
namespace {

constexpr int64_t kIntMax = std::numeric_limits<int32_t>::max();
constexpr int64_t kLongMax = std::numeric_limits<int64_t>::max();
constexpr int64_t kNotGiven = std::numeric_limits<int64_t>::min();
constexpr int64_t kNoLimit = std::numeric_limits<int64_t>::max();

// How ZooKeeper reads the value. If it is not a number, the reader of the file refuses it; for a system property, it
// counts as not given.
enum class Reader { file, property, property_digits };

struct IntegerKey {
  std::string_view key;
  Reader reader;
  int64_t max;        // of its type in Java
  int64_t least;      // what is less ...
  int64_t counts_as;  // ... counts as this
};

// QuorumPeerConfig, ServerCnxnFactory, ZooKeeperServer, ZKDatabase, FilePadding and FileTxnLog of 3.8.0.
constexpr IntegerKey kIntegers[] = {
    {"initLimit", Reader::file, kIntMax, 1, kNotGiven},
    {"syncLimit", Reader::file, kIntMax, 1, kNotGiven},
    {"maxClientCnxns", Reader::file, kIntMax, 0, 0},
    {"minSessionTimeout", Reader::file, kIntMax, 1, 1},
    {"maxSessionTimeout", Reader::file, kIntMax, 1, 1},
    {"autopurge.snapRetainCount", Reader::file, kIntMax, 3, 3},
    {"secureClientPort", Reader::file, kIntMax, 1, kNotGiven},
    {"snapCount", Reader::property, kIntMax, 2, 2},
    {"snapSizeLimitInKb", Reader::property, kLongMax, 1, kNoLimit},
    {"preAllocSize", Reader::property_digits, kLongMax, 1, 1},
    {"commitLogCount", Reader::property_digits, kIntMax, 500, 500},
    {"maxCnxns", Reader::property, kIntMax, 0, 0},
    {"globalOutstandingLimit", Reader::property, kIntMax, 1, 1},
    {"jute.maxbuffer", Reader::property, kIntMax, 1, 1},
    {"fsync.warningthresholdms", Reader::property, kLongMax, 1, 1},
    {"znode.container.checkIntervalMs", Reader::property, kIntMax, 1, 1},
    {"znode.container.maxPerMinute", Reader::property, kIntMax, 1, 1},
    {"admin.serverPort", Reader::property, kIntMax, 1, kNotGiven},
    {"metricsProvider.httpPort", Reader::file, kIntMax, 1, kNotGiven},
};

std::string why_no_integer(std::string_view text) {
  const auto value = parse_integer(text);
  return value ? fmt::format("\"{}\" is too large", text) : value.error().message;
}

// As Java reads a number: with a sign or not; some in hexadecimal (0x, #) and octal (0), too.
std::optional<int64_t> java_integer(std::string_view text, const IntegerKey& key) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.starts_with("0x") || text.starts_with("0X")) {
    base = 16;
    text.remove_prefix(2);
  } else if (key.reader == Reader::property && text.starts_with('#')) {
    base = 16;
    text.remove_prefix(1);
  } else if (key.reader == Reader::property && text.size() > 1 && text.starts_with('0')) {
    base = 8;
  }
  int64_t value = 0;
  const auto [stop, code] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (text.starts_with('-') || code != std::errc() || stop != text.data() + text.size()) return std::nullopt;
  return value > key.max ? std::nullopt : std::optional(negative ? -value : value);
}

Result<std::string> set_integer_key(const Setting& setting, const IntegerKey& key, std::string_view text,
                                    int64_t tick_ms) {
  const auto written = java_integer(text, key);
  std::get<Number>(setting.option).reset();  // of a key given twice the last holds, also if it says nothing
  if (!written) {
    if (key.reader == Reader::file) return fail(ErrorKind::invalid_argument, why_no_integer(text));
    return why_no_integer(text) + ", so the setting is ignored";
  }
  const bool session_limit = key.key == "minSessionTimeout" || key.key == "maxSessionTimeout";
  if (session_limit && *written == -1) return std::string();  // by the tick, which is the default
  int64_t value = *written < key.least ? key.counts_as : *written;
  if (value == kNotGiven) return fmt::format("the value {} is ignored, as if the setting were absent", *written);

  // Our range may be narrower: then the nearest.
  const int64_t factor = factor_of(setting, tick_ms);
  const int64_t least = (setting.min + factor - 1) / factor;
  value = std::clamp(value, least, std::max(setting.max / factor, least));
  if (const auto stored = set_integer(setting, value * factor); !stored) {
    return std::unexpected(stored.error());
  }
  const bool no_limit = *written < key.least && (key.counts_as == 0 || key.counts_as == kNoLimit);
  if (no_limit || value == *written) return std::string();
  return fmt::format("{} is treated as {}", *written, value);
}

// A property is on with one word only, whatever else is written.
Result<std::string> set_boolean_property(bool* field, std::string_view text, std::string_view on,
                                         std::string_view off) {
  const std::string word = on == "true" ? lower_case(text) : std::string(text);
  *field = word == on;
  if (word == on || word == off) return std::string();
  return fmt::format("\"{}\" is treated as {}, like every value other than {}{}", text, off, on,
                     hint_on_spelling(text));
}

// Of ZooKeeper's providers of figures one is a port for Prometheus, and one that the operator has written is a class
// for Java.
std::string set_provider(bool* exporter, std::string_view class_name) {
  constexpr std::string_view kPackage = "org.apache.zookeeper.metrics.";
  *exporter = class_name == "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
  return class_name.starts_with(kPackage)
             ? ""
             : fmt::format("\"{}\" is ignored: Conclave cannot load Java classes", class_name);
}

}  // namespace

Result<std::string> set_from_zookeeper(const Setting& setting, std::string_view text, int64_t tick_ms) {
  const std::string_view key = setting.zoo_name;
  text = trim(text);
  if (const auto* field = std::get_if<bool*>(&setting.option)) {
    bool* const value = *field;
    if (key == "skipACL") return set_boolean_property(value, text, "yes", "no");
    if (key == "enforceQuota" || key == "extendedTypesEnabled" || key == "readonlymode.enabled" ||
        key == "client.portUnification" || key == "ssl.clientHostnameVerification" || key == "audit.enable" ||
        key.starts_with("kerberos.remove")) {
      return set_boolean_property(value, text, "true", "false");
    }
    if (key == "metricsProvider.className") return set_provider(value, text);
    if (key == "admin.enableServer") {
      *value = text != "false";
      return *value && text != "true"
                 ? fmt::format("\"{}\" is treated as true, like every value other than false", text)
                 : "";
    }
  }
  const auto rule = std::ranges::find(kIntegers, key, &IntegerKey::key);
  if (rule != std::end(kIntegers)) return set_integer_key(setting, *rule, text, tick_ms);
  if (auto stored = set_from_text(setting, text, tick_ms); !stored) {
    return std::unexpected(stored.error());
  }
  return std::string();
}

}  // namespace conclave::settings
