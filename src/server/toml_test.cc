#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/configuration.h"

namespace conclave::server::toml_file_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct Loaded {
  Configuration configuration;
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
};

Loaded load(const std::string& text) {
  settings::Problems problems;
  Loaded out;
  out.configuration = load_toml("conclave.toml", [&](const std::string&) { return text; }, &problems);
  for (const settings::Problem& problem : problems.sorted()) {
    (problem.severity == settings::Problem::Severity::error ? out.errors : out.warnings).push_back(to_string(problem));
  }
  return out;
}

constexpr char kThree[] = R"(
[cell]
name = "prod"
[[cell.members]]
id = 1
peer = "10.0.0.1:2888"
client = "10.0.0.1:2181"
[[cell.members]]
id = 2
peer = ["10.0.0.2:2888", "[fd00::2]:2888"]
[[cell.members]]
id = 3
peer = "10.0.0.3:2888"
[[cell.members]]
id = 4
peer = "10.0.0.4:2888"
voter = false
[replica]
id = 2
data_directory = "/var/lib/conclave"
)";

// What restricts the plain port must not leave the other one open; whoever says nothing of members says it himself.
TEST(Toml, ClientsWithinTlsComeWhereTheOthersDo) {
  const std::string one = "[replica]\ndata_directory = \"/d\"\n", tls = "[tls]\nport = 2281\n",
                    member = "[[cell.members]]\nid = 1\npeer = \"10.0.0.1:2888\"\n",
                    client = "client = \"10.0.0.1:2181\"\n";
  const auto address = [](const std::string& text) { return load(text).configuration.tls.address; };
  EXPECT_EQ(address(one + tls + member + client), "10.0.0.1");
  EXPECT_EQ(address(one + tls + member), "");
  EXPECT_EQ(address(one + tls + "address = \"\"\n" + member + client), "");
  EXPECT_EQ(address(one + tls + "address = \"10.0.0.7\"\n" + member + client), "10.0.0.7");
  EXPECT_EQ(address(one + tls + "[clients]\naddress = \"127.0.0.1\"\n"), "") << "TLS is for the others there";
}

TEST(Toml, SectionsAsPagesShowThem) {
  EXPECT_THAT(load("[tls]\nport = 2281\n[tls]\nonly = true\n").errors,
              ElementsAre(testing::EndsWith(": a section may appear only once, with all its settings below it")));
  EXPECT_THAT(load("[replica]\ndata_directory = \"/d\"\n[tls]\ntls.only = true\n").errors,
              ElementsAre("conclave.toml:4: error: in section [tls], write settings without the prefix \"tls.\""));
}

TEST(Toml, ACellOfThreeAndAnObserver) {
  const Loaded loaded = load(kThree);
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, ElementsAre("conclave.toml:8: warning: replica 2 has several peer addresses: only the "
                                           "first, 10.0.0.2:2888, is used"));
  const Configuration& c = loaded.configuration;
  EXPECT_EQ(c.cell.name, "prod");
  ASSERT_EQ(c.cell.members.size(), 4u);
  EXPECT_EQ(c.cell.members[0].client_address, (env::Address{"10.0.0.1", 2181}));
  EXPECT_THAT(c.self().peer_addresses, ElementsAre(env::Address{"10.0.0.2", 2888}, env::Address{"fd00::2", 2888}));
  EXPECT_FALSE(c.cell.members[3].voter);
  EXPECT_EQ(c.clients.options.session_timeout_min_ms, 4'000);
}

// Every setting of the table can be given in TOML, and arrives.
TEST(Toml, EverySetting) {
  Configuration expected;
  for (const settings::Setting& setting : table_of(expected)) {
    const std::string_view section = setting.name.substr(0, setting.name.find('.'));
    const std::string_view key = setting.name.substr(section.size() + 1);
    if (const auto* number = std::get_if<settings::Number>(&setting.option)) {
      number->set(setting.min);
    } else if (const auto* boolean = std::get_if<bool*>(&setting.option)) {
      **boolean = !**boolean;
    } else if (is_text(setting)) {
      ASSERT_TRUE(set_text(setting, setting.choices.empty() ? "some/text" : std::string(setting.choices.back())));
    } else {
      *std::get<std::vector<std::string>*>(setting.option) = {"stat"};
    }
    const std::string text = fmt::format("[{}]\n{} = {}\n", section, key, value_text(setting));
    Configuration got = load(text).configuration;
    // What checks make of a value is not what is looked at here.
    if (setting.name.starts_with("sessions.timeout_") || setting.name == "storage.segment_bytes") continue;
    EXPECT_EQ(value_text(*table_of(got).find(setting.name)), value_text(setting)) << text;
  }
}

TEST(Toml, EveryErrorWithItsLine) {
  const std::pair<const char*, const char*> cases[] = {
      {"[replica", "conclave.toml:1: error: not TOML: "},
      {"[sesions]\ntick_ms = 1", "conclave.toml:1: error: there is no section [sesions]: did you mean sessions?"},
      {"replica = 1", "conclave.toml:1: error: replica is a section: write [replica]"},
      {"[log]\nlevl = \"info\"",
       "conclave.toml:2: error: there is no setting log.levl; the closest known name is log.level"},
      {"[log]\nlevel = \"loud\"",
       "conclave.toml:2: error: log.level: \"loud\" is not one of debug, info, warning, error"},
      {"[log]\nlevel = 1", "conclave.toml:2: error: log.level: must be a string"},
      {"[clients]\nport = \"2181\"", "conclave.toml:2: error: clients.port: must be an integer"},
      {"[clients]\nport = 0",
       "conclave.toml:2: error: clients.port: 0 is out of range: the value must be from 1 to 65535"},
      {"[clients]\nread_only_mode = 1", "conclave.toml:2: error: clients.read_only_mode: must be a boolean"},
      {"[clients]\nfour_letter_words = \"*\"",
       "conclave.toml:2: error: clients.four_letter_words: must be a list of strings"},
      {"[clients]\nfour_letter_words = [1]",
       "conclave.toml:2: error: clients.four_letter_words: must be a list of strings"},
      {"[cell]\nmembers = 3", "conclave.toml:2: error: cell.members must be a list of tables: write [[cell.members]]"},
      {"[cell]\nmembers = [3]",
       "conclave.toml:2: error: each member must be a TOML table (keys: id, peer, client, chubby, voter, witness)"},
      {"[[cell.members]]\npeer = \"a:1\"",
       "conclave.toml:1: error: cell.members: a member lacks the required key `id`"},
      {"[[cell.members]]\nid = 1",
       "conclave.toml:1: error: cell.members: a member lacks the required key `peer` (its address for other replicas)"},
      {"[[cell.members]]\nid = \"1\"\npeer = \"a:1\"", "conclave.toml:2: error: cell.members: id has the wrong type"},
      {"[[cell.members]]\nid = 1\npeer = \"a:1\"\nrole = 1", "conclave.toml:4: error: cell.members: unknown key role"},
      {"[[cell.members]]\nid = 1\npeer = \"a\"",
       "conclave.toml:3: error: cell.members: peer: \"a\" does not have the form host:port; an IPv6 address needs "
       "brackets"},
      {"[[cell.members]]\nid = 1\npeer = [1]", "conclave.toml:3: error: cell.members: peer: must be a string"},
      {"[[cell.members]]\nid = 1\npeer = \"a:1\"\nclient = \"b:0\"",
       "conclave.toml:4: error: cell.members: client: the port \"0\" is not a number from 1 to 65535"},
      {"[[cell.members]]\nid = 1\npeer = \"a:1\"\n[[cell.members]]\nid = 1\npeer = \"b:1\"",
       "conclave.toml:4: error: replica 1 is listed twice"},
      {"[[cell.members]]\nid = 1\npeer = \"a:1\"\n[[cell.members]]\nid = 2\npeer = \"b:1\"",
       "conclave.toml: error: replica.id: a replica ID is required when the configuration lists 2 members"},
      {"[replica]\nid = 2\n[[cell.members]]\nid = 1\npeer = \"a:1\"",
       "conclave.toml:2: error: replica.id: 2 is not the ID of any configured member"},
      {"[sessions]\ntick_ms = 1",
       "conclave.toml:2: warning: sessions.tick_ms: a session timeout of 2 ms is too short: sessions may expire during "
       "a master failover (use at least 600 ms)"},
      {"[clients]\nconnections_max = 5",
       "conclave.toml:2: warning: clients.connections_max: the limit of 60 connections per address exceeds the total "
       "limit of 5"},
      {"[clients]\nframe_bytes_max = 200000000\n[storage]\nsegment_bytes = 1073741824\n[replica]\nid = 1\n"
       "[[cell.members]]\nid = 1\npeer = \"a:1\"",
       "conclave.toml:2: warning: clients.frame_bytes_max: the value 200000000 exceeds the size limit for messages "
       "between replicas; using 62914560 bytes instead"},
      {"[consensus]\nmessage_bytes_max = 67108864",
       "conclave.toml:2: warning: consensus.message_bytes_max: the value 67108864 exceeds the size limit for messages "
       "between replicas; using 33554432 bytes instead"},
  };
  for (const auto& [text, message] : cases) {
    const Loaded loaded = load(text);
    std::vector<std::string> all = loaded.errors;
    all.insert(all.end(), loaded.warnings.begin(), loaded.warnings.end());
    EXPECT_THAT(all, testing::Contains(testing::StartsWith(message))) << text;
  }
}

TEST(Toml, AnEmptyFileLacksTheDataDirectoryOnly) {
  EXPECT_THAT(load("").errors, ElementsAre("conclave.toml: error: replica.data_directory: is required"));
}

TEST(Toml, TextsThatAreNoTomlAreErrorsAndNeverEndTheProcess) {
  for (const char* text : {"[=]", "[.]", "[ +]", "[[+]]", "[\u00a1]", "\u016e = 1", "a\u016e.b = 1", "a \u0fff = 1"}) {
    EXPECT_THAT(load(text).errors, testing::Contains(testing::StartsWith("conclave.toml:1: error: "))) << text;
  }
}

TEST(Toml, WitnessesVoteAndAreNoMajority) {
  const auto cell = [](std::string_view second, std::string_view third) {
    return load(
        fmt::format("[replica]\nid = 3\ndata_directory = \"/d\"\n[[cell.members]]\nid = 1\npeer = \"a:1\"\n"
                    "[[cell.members]]\nid = 2\npeer = \"b:1\"\n{}\n[[cell.members]]\nid = 3\npeer = \"c:1\"\n{}\n",
                    second, third));
  };
  const Loaded good = cell("", "witness = true");
  EXPECT_THAT(good.errors, IsEmpty());
  EXPECT_TRUE(good.configuration.self().witness);
  EXPECT_THAT(cell("witness = true", "witness = true").errors,
              ElementsAre(testing::HasSubstr("would form a majority")));
  EXPECT_THAT(cell("", "witness = true\nvoter = false").errors, ElementsAre(testing::HasSubstr("must be a voter")));
  EXPECT_THAT(cell("", "witness = \"true\"").errors, ElementsAre(testing::HasSubstr("without quotes")));
}

}  // namespace
}  // namespace conclave::server::toml_file_test
