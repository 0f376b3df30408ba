#include <gmock/gmock.h>

#include "cli/command/command_line.h"
#include "cli/manual/completion.h"
#include "cli/manual/describe.h"
#include "cli/manual/help.h"
#include "cli/manual/man_page.h"

namespace conclave::cli::manual_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::Pair;
using Words = std::vector<std::string>;

// A program with one of everything.
struct Program {
  CommandLine app{.name = "prog", .summary = "A program"};
  std::string text, file, mode, id;
  int number = 0;
  bool only = false;
  Words many;

  Program() {
    CommandLine* server = app.add_subcommand("server", "run a server");
    server->add_option("--config,-c", file, "its configuration")->value_name("FILE");
    server->add_option("--mode", mode, "which one (default fast)")->choices({"fast", "safe"});
    server->add_option("--timeout", number, "in ms")->range(1, 99)->environment("CONCLAVE_TIMEOUT");
    server->add_flag("--check", only, "look only");
    server->footer =
        "More in docs/x.md. Exit codes: 0 done; 3 the disk\nfailed (badly); other ones. SIGHUP is a signal.";
    CommandLine* member = app.add_subcommand("member", "members");
    for (const char* name : {"add", "remove"}) {
      CommandLine* part = member->add_subcommand(name, "one of them");
      part->add_option("--server", text, "whom to ask")->value_name("HOST[:PORT],...");
      part->add_option("id", id, "its number")->required()->value_name("ID");
    }
    CommandLine* run = app.add_subcommand("run", "-- COMMAND");
    run->add_option("name", text, "of a node")->value_name("NODE");
    app.add_subcommand("check", "files")->add_option("paths", many, "to look at")->value_name("FILE");
  }

  Completion complete(std::string_view line) const { return complete_line(describe(app), line); }
  Words words(std::string_view line) const {
    Words out;
    for (const auto& [word, meaning] : complete(line).words) out.push_back(word);
    return out;
  }
  std::string page(std::string_view name) const {
    for (const ManPage& page : man_pages(describe(app), "1.2")) {
      if (page.name == name) return page.text;
    }
    return "";
  }
};

TEST(Describe, TellsOptionsAsTheyAreTyped) {
  const Program program;
  const CommandText server = describe(program.app).commands.front();
  ASSERT_EQ(server.options.size(), 5u);
  const OptionText& config = server.options[1];
  EXPECT_THAT(config.names, ElementsAre("-c", "--config"));
  EXPECT_EQ(config.value, "FILE");
  EXPECT_EQ(config.kind, ValueKind::file);
  EXPECT_EQ(server.options[2].value, "fast|safe");
  EXPECT_EQ(server.options[3].value, "N");
  EXPECT_EQ(server.options[3].help, "in ms (1 to 99; or CONCLAVE_TIMEOUT)");
  EXPECT_EQ(server.options[4].value, "");
}

TEST(Describe, TakesExitCodesOutOfTheFooter) {
  const Program program;
  const CommandText server = describe(program.app).commands.front();
  EXPECT_THAT(server.exit_codes,
              ElementsAre(Pair("0", "done"), Pair("3", "the disk failed (badly)"), Pair("", "other ones")));
  EXPECT_EQ(server.more, "More in docs/x.md. SIGHUP is a signal.");
}

TEST(Describe, FindsOptionsInAUsage) {
  const CommandText command =
      describe_usage("bench", "load", "usage: bench --all\n  --svg FILE  a plot, not with --all\n");
  ASSERT_EQ(command.options.size(), 2u);
  EXPECT_THAT(command.options[0].names, ElementsAre("--all"));
  EXPECT_EQ(command.options[0].value, "");
  EXPECT_EQ(command.options[1].kind, ValueKind::file);
}

TEST(Help, BreaksALongExampleBetweenOptions) {
  const CommandText command{.example = "--first one --second two"};
  EXPECT_EQ(examples_text(command, "prog", 22), "  prog --first one \\\n    --second two\n");
}

TEST(TypedWords, AreCutAsAShellCutsThem) {
  EXPECT_THAT(typed_words("a  b"), ElementsAre("a", "b"));
  EXPECT_THAT(typed_words("a b "), ElementsAre("a", "b", ""));
  EXPECT_THAT(typed_words("a 'b c' \"d 'e\" f\\ g \"h i"), ElementsAre("a", "b c", "d 'e", "f g", "h i"));
}

TEST(Complete, CommandsOptionsAndChoices) {
  const Program program;
  EXPECT_THAT(program.words("prog "), ElementsAre("server", "member", "run", "check", "help"));
  EXPECT_THAT(program.words("/usr/bin/prog s"), ElementsAre("server"));
  EXPECT_THAT(program.words("prog member r"), ElementsAre("remove"));
  EXPECT_THAT(program.words("prog help member r"), ElementsAre("remove"));
  EXPECT_THAT(program.words("prog server --c"), ElementsAre("--config", "--check"));
  EXPECT_THAT(program.words("prog server --check --mode "), ElementsAre("fast", "safe"));
  EXPECT_THAT(program.words("prog server --mode=s"), ElementsAre("--mode=safe"));
  EXPECT_THAT(program.words("prog server --mode safe --ti"), ElementsAre("--timeout"));
  EXPECT_THAT(program.words("prog serve --mode "), IsEmpty());
}

TEST(Complete, FilesAndPrograms) {
  const Program program;
  EXPECT_EQ(program.complete("prog server -c ").what, Completing::files);
  EXPECT_EQ(program.complete("prog server --config=a").what, Completing::files);
  EXPECT_EQ(program.complete("prog check a b ").what, Completing::files);
  EXPECT_EQ(program.complete("prog member add "), Completion());  // a number is not to be guessed
  EXPECT_EQ(program.complete("prog run x -- ").what, Completing::programs);
  EXPECT_EQ(program.complete("prog run x -- cat ").what, Completing::files);
  EXPECT_EQ(to_string(program.complete("prog server -c ")), "files\n");
  EXPECT_EQ(to_string(program.complete("prog mem")), "words\nmember\tmembers\n");
}

TEST(ManPage, TextMeansItself) {
  EXPECT_EQ(roff_text(".so x\n'a' \\fB -1"), "\\&.so x\n\\&\\(aqa\\(aq \\efB \\-1");
  EXPECT_EQ(roff_text("a.b \"c\" ~^`"), "a.b \\(dqc\\(dq \\(ti\\(ha\\(ga");
}

TEST(ManPage, OneForEachCommand) {
  Program program;
  const std::string server = program.page("prog-server");
  EXPECT_THAT(server, HasSubstr(".SH NAME\nprog\\-server \\- run a server\n"));
  EXPECT_THAT(server, HasSubstr("\\fB\\-c\\fR, \\fB\\-\\-config\\fR \\fIFILE\\fR\nits configuration\n"));
  EXPECT_THAT(server, HasSubstr(".SH EXIT STATUS\n.TP\n\\fB0\\fR\ndone\n"));
  EXPECT_THAT(server, HasSubstr(".SH ENVIRONMENT\n.TP\n\\fBCONCLAVE_TIMEOUT\\fR\n"));
  EXPECT_THAT(program.page("prog"), HasSubstr("\\fBprog\\-server\\fR(1)"));
  EXPECT_EQ(program.page("prog-member-add"), "");
}

TEST(ManPage, WhatAllPartsTakeStandsThereOnce) {
  const Program program;
  const std::string page = program.page("prog-member");
  EXPECT_THAT(page, HasSubstr(".SS remove\n"));
  EXPECT_EQ(page.find("HOST"), page.rfind("HOST"));
}

TEST(ManPage, KeepsLinesThatAreLaidOut) {
  Program program;
  program.app.footer = "To begin:\n  bash  x\n  zsh   y\nand so on";
  EXPECT_THAT(program.page("prog"), HasSubstr("To begin:\n.PP\n.nf\n  bash  x\n  zsh   y\n.fi\n.PP\nand so on\n"));
  EXPECT_THAT(program.page("prog"), Not(HasSubstr("\n\n")));
}

}  // namespace
}  // namespace conclave::cli::manual_test
