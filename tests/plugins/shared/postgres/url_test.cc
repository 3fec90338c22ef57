#include "shared/postgres/url.h"

#include <doctest/doctest.h>

using sse::postgres::Url;

TEST_CASE("what libpq reads stays as it is") {
  for (const char* text : {"postgresql:///shop", "postgresql://u:p%40@a:1,b:2/shop?sslmode=require&ssl=true",
                           "host=db password='a://b' port=5432", "postgresql://db:5432/shop?user=me@server"}) {
    CHECK(Url::parse(text)->text() == text);
  }
}

TEST_CASE("the URLs of Prisma and SQLAlchemy are taken") {
  const auto prisma = Url::parse("postgres://u:p@db/shop?schema=my%20app&pgbouncer=true&sslmode=require");
  CHECK(prisma->text() == "postgresql://u:p@db/shop?sslmode=require");
  CHECK(prisma->schema() == "my app");
  CHECK(Url::parse("postgresql+asyncpg://u:p?x@db/shop?ssl=require")->text() ==
        "postgresql://u:p?x@db/shop?sslmode=require");
}

TEST_CASE("a refusal names the wrong part, and never the password") {
  const std::pair<const char*, const char*> cases[] = {
      {"mysql://u:hunter2@db/shop", "got mysql://"},
      {"postgresql://u:hunter2@db/shop?sslaccept=strict", "\"sslaccept\""},
      {"postgresql://u:hunter2/x@db/shop", "port"},
      {"postgresql://u:x@hunter2@db/shop", "one @"},
      {"postgresql://u:1/?hunter2@db/shop", "one of the parameters"},
      {"postgresql://db/shop?password=x&hunter2", "one of the parameters"},
      {"postgresql://u:%hunter2@db/shop", "%25"},
      {"password=x hunter2", "key=value"},
      {"", "postgresql://"},
  };
  for (const auto& [text, part] : cases) {
    const auto url = Url::parse(text);
    REQUIRE(!url);
    INFO(url.error().text);
    CHECK(url.error().text.find(part) != std::string::npos);
    CHECK(url.error().text.find("hunter2") == std::string::npos);
  }
}

TEST_CASE("what may be a part of the password is masked where libpq takes it for something else") {
  CHECK(Url::parse("postgresql://u:12/se@db/shop")->mask(R"(server at "u", port 12: no database "se@db/shop")") ==
        R"(server at "u", port ***: no database "***@db/shop")");
  CHECK(Url::parse("postgresql://shop:shop@db/shop")->mask("user \"shop\"") == "user \"shop\"");
}
