#include "client/group/cell_file.h"

#include <gtest/gtest.h>

#include "client/chubby/fake.h"
#include "env/testing/fakes.h"
#include "group/record.h"

namespace conclave::group {
namespace {

// A member can leave, or be expelled, while it opens the directory in which it is about to create the group's file.
TEST(GroupCellFile, AViewThatIsForgottenDuringTheCreationIsWrittenWhole) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  env::FakeEntropy entropy;
  chubby::FakeCell cell;
  chubby::Fake session(cell, executor);
  const std::string path = std::string(kDirectory) + "/workers";
  CellFile file(
      session, executor, entropy, path,
      {.on_view = [](const View&) {}, .on_trouble = [](const std::string& why, bool) { ADD_FAILURE() << why; }});
  View view;
  view.number = 1;
  view.key = Bytes(kKeyBytes, 'k');

  file.write(view);
  // Calls complete in order: the lookup of the missing file, this one, and then the opening of the directory.
  session.check_sequencer("", [&](const chubby::Outcome<bool>&) { file.forget(); });
  executor.run();

  EXPECT_EQ(cell.contents(path), to_text(view));
}

}  // namespace
}  // namespace conclave::group
