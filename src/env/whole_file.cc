#include "env/whole_file.h"

#include <string>

namespace conclave::env {

Result<> write_whole(Files& files, std::string_view name, BytesView bytes) {
  const std::string fresh = std::string(name) + ".new";
  {
    auto file = files.open(fresh, Files::Open::create_or_truncate);
    if (!file) return std::unexpected(file.error());
    if (auto written = (*file)->write_and_sync(0, bytes); !written) return written;
  }
  return put_in_place(files, fresh, name);
}

Result<std::unique_ptr<File>> create_with_directory(Files& files, std::string_view name) {
  auto file = files.open(name, Files::Open::create_or_truncate);
  if (file || file.error().kind != ErrorKind::not_found) return file;
  if (auto made = files.make_directory(name.substr(0, name.find('/'))); !made) return std::unexpected(made.error());
  if (auto synced = files.sync_directory(""); !synced) return std::unexpected(synced.error());
  return files.open(name, Files::Open::create_or_truncate);
}

Result<> put_in_place(Files& files, std::string_view written, std::string_view name) {
  if (auto renamed = files.rename(written, name); !renamed) return renamed;
  const size_t slash = name.find('/');
  return files.sync_directory(slash == std::string_view::npos ? std::string_view() : name.substr(0, slash));
}

}  // namespace conclave::env
