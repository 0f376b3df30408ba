#include "cli/command/parser.h"

#include <gmock/gmock.h>

namespace conclave::cli::parser_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

struct Program {
  CommandLine root{.name = "prog"};
  Duration timeout, hold;
  size_t cache_mib = 0;
  double minutes = 0;
  std::vector<std::string> auth, child;
  std::string id;
  bool json = false;
  Parsed parsed;

  explicit Program(std::vector<std::string> words) {
    CommandLine* add = root.add_subcommand("member", "")->add_subcommand("add", "");
    add->add_option("id", id, "");
    add->add_option("--timeout", timeout, "")->unit(settings::kSeconds)->range(1, 600)->alias("--patience");
    add->add_option("--hold", hold, "")->range(1, 60'000);
    add->add_option("--cache", cache_mib, "")->unit(settings::kMebibytes)->range(0, 4'096);
    add->add_option("--minutes", minutes, "")->unit(settings::kMinutes);
    add->add_option("--auth", auth, "");
    add_json_option(add, &json);
    root.add_subcommand("lock", "")->after_dashes = &child;
    parsed = parse(root, std::move(words));
  }
};

TEST(Parser, ABareNumberKeepsTheUnitOfItsOption) {
  EXPECT_EQ(Program({"member", "add", "--timeout", "5"}).timeout, Duration::seconds(5));
  EXPECT_EQ(Program({"member", "add", "--cache", "5"}).cache_mib, 5U);
  EXPECT_EQ(Program({"member", "add", "--minutes", "0.25"}).minutes, 0.25);
  EXPECT_THAT(Program({"member", "add", "--hold", "5"}).parsed.error, HasSubstr("with a unit"));
}

TEST(Parser, ValuesTakeUnits) {
  EXPECT_EQ(Program({"member", "add", "--timeout=1500ms"}).timeout, Duration::millis(1'500));
  EXPECT_EQ(Program({"member", "add", "--patience", "2m"}).timeout, Duration::seconds(120));
  EXPECT_EQ(Program({"member", "add", "--cache", "2GiB"}).cache_mib, 2'048U);
  EXPECT_EQ(Program({"member", "add", "--minutes", "30s"}).minutes, 0.5);
  for (const char* value : {"0", "601", "11m", "999ms"}) {
    EXPECT_THAT(Program({"member", "add", "--timeout", value}).parsed.error, HasSubstr("range 1s to 10m")) << value;
  }
}

TEST(Parser, JsonMayComeBeforeTheCommand) {
  EXPECT_FALSE(Program({"member", "add"}).json);
  EXPECT_TRUE(Program({"--json", "member", "add"}).json);
  EXPECT_TRUE(Program({"member", "--output", "json", "add"}).json);
  EXPECT_TRUE(Program({"member", "add", "--output=json"}).json);
  EXPECT_THAT(Program({"--json", "lock"}).parsed.error, HasSubstr("does not print JSON"));
  EXPECT_THAT(Program({"--timeout", "1", "member", "add"}).parsed.error, HasSubstr("must come after"));
}

TEST(Parser, ARepeatedOptionLeavesPositionalArgumentsAlone) {
  const Program program({"member", "add", "--auth", "a", "--auth", "b", "7"});
  EXPECT_THAT(program.auth, ElementsAre("a", "b"));
  EXPECT_EQ(program.id, "7");
  EXPECT_EQ(program.parsed.path, "prog member add");
}

TEST(Parser, WordsAfterDashesBelongToTheOtherProgram) {
  const Program program({"lock", "--", "ls", "--json", "--help", "--"});
  EXPECT_THAT(program.child, ElementsAre("ls", "--json", "--help", "--"));
  EXPECT_FALSE(program.parsed.wants_help);
}

TEST(Parser, SuggestsTheNearestName) {
  EXPECT_THAT(Program({"membre"}).parsed.error, HasSubstr("did you mean member?"));
  EXPECT_THAT(Program({"member", "add", "--timeuot"}).parsed.error, HasSubstr("did you mean --timeout?"));
}

}  // namespace
}  // namespace conclave::cli::parser_test
