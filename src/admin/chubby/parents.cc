#include "admin/chubby/parents.h"

#include <utility>

namespace conclave::cli {
namespace {

using chubby::CallCode;
using chubby::Creation;
using chubby::Opened;
using chubby::Outcome;

std::string parent_of(const std::string& name) {
  const size_t slash = name.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : name.substr(0, slash);
}

}  // namespace

void make_parents(chubby::LockService& service, const std::string& name,
                  std::move_only_function<void(std::expected<void, NameError>)> done) {
  const std::string parent = parent_of(name);
  if (parent == "/") return done({});
  const auto made = [&service, parent](auto& then) {
    return [&service, parent, then = std::move(then)](const Outcome<Opened>& opened) mutable {
      if (!opened) return then(std::unexpected(NameError{parent, opened.error()}));
      service.close(opened->handle, nullptr);
      then({});
    };
  };
  service.open(parent, {}, [&service, parent, made, done = std::move(done)](const Outcome<Opened>& found) mutable {
    if (found || found.error().code != CallCode::no_node) return made(done)(found);
    make_parents(service, parent,
                 [&service, parent, made, done = std::move(done)](std::expected<void, NameError> above) mutable {
                   if (!above) return done(std::move(above));
                   service.open(parent, {.creation = Creation::if_missing, .directory = true}, made(done));
                 });
  });
}

}  // namespace conclave::cli
