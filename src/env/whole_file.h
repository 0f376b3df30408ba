// Files that are whole or not there, also after a crash. They are written under another name, synced, renamed, and then
// their directory is synced. Whenever the process is killed or the power fails, the name has what it had before, or all
// of the new content; behind a success, the new content for good. The other name may be left over: the next write of
// the same file begins it anew. Blocking, like Files.
#pragma once

#include <memory>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::env {

// `bytes` is the content of `name`, which need not be there yet. Meanwhile they are in NAME.new.
Result<> write_whole(Files& files, std::string_view name, BytesView bytes);

// Creates or truncates the file DIRECTORY/NAME. If the directory has been deleted, it is created again too.
Result<std::unique_ptr<File>> create_with_directory(Files& files, std::string_view name);

// The last two steps, for a file that is written piece by piece: `written`, which is complete and synced, takes the
// name `name` in the same directory.
Result<> put_in_place(Files& files, std::string_view written, std::string_view name);

}  // namespace conclave::env
