#include "security/tls/x500_name.h"

#include <gtest/gtest.h>

namespace conclave::tls::x500_name_test {
namespace {

class Name {
 public:
  Name& add(const char* type, const std::string& value, int place = 0, int kind = MBSTRING_UTF8) {
    X509_NAME_add_entry_by_txt(name_.get(), type, kind, reinterpret_cast<const unsigned char*>(value.data()),
                               static_cast<int>(value.size()), /*loc=*/-1, place);
    return *this;
  }
  std::string text() const { return x500_name(name_.get()); }

 private:
  std::unique_ptr<X509_NAME, Free<X509_NAME_free>> name_{X509_NAME_new()};
};

// What java.security.x500.X500Principal.getName() says of the same names.
TEST(X500Name, AsJavaWritesIt) {
  EXPECT_EQ(Name().add("C", "DE").add("O", "Example").add("CN", "web server").text(), "CN=web server,O=Example,C=DE");
  EXPECT_EQ(Name().add("O", "a, b+c=\"d\"").text(), "O=a\\, b\\+c\\=\\\"d\\\"");
  EXPECT_EQ(Name().add("CN", " a  b ").text(), "CN=\\ a  b\\ ");
  EXPECT_EQ(Name().add("CN", "J\u00FCrgen \u4F60").text(), "CN=J\u00FCrgen \u4F60");
  EXPECT_EQ(Name().add("DC", "org").add("UID", "7").add("ST", "x").add("street", "y").text(),
            "STREET=y,ST=x,UID=7,DC=org");
  EXPECT_EQ(Name().add("O", "a").add("CN", "b").add("OU", "c", -1).text(), "CN=b+OU=c,O=a");
  EXPECT_EQ(Name().add("emailAddress", "a@b", 0, V_ASN1_IA5STRING).text(), "1.2.840.113549.1.9.1=#1603614062");
  EXPECT_EQ(Name().text(), "");
}

}  // namespace
}  // namespace conclave::tls::x500_name_test
