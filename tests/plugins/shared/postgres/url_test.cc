#include "shared/postgres/url.h"

#include <doctest/doctest.h>

using sse::postgres::Url;

TEST_CASE("a URL that libpq accepts is unchanged") {
  for (const char* text : {"postgresql:///shop", "postgresql://u:p%40@a:1,b:2/shop?sslmode=require&ssl=true",
                           "host=db password='a://b' port=5432", "postgresql://db:5432/shop?user=me@server"}) {
    CHECK(Url::parse(text)->text() == text);
  }
}

TEST_CASE("the URLs of Prisma and SQLAlchemy are accepted") {
  const auto prisma = Url::parse("postgres://u:p@db/shop?schema=my%20app&pgbouncer=true&sslmode=require");
  CHECK(prisma->text() == "postgresql://u:p@db/shop?sslmode=require");
  CHECK(prisma->schema() == "my app");
  CHECK(Url::parse("postgresql+asyncpg://u:p?x@db/shop?ssl=require")->text() ==
        "postgresql://u:p?x@db/shop?sslmode=require");
}

TEST_CASE("a rejection names the invalid part, and never the password") {
  const std::pair<const char*, const char*> cases[] = {
      {"mysql://u:hunter2@db/shop", "got mysql://"},
      {"postgresql://u:hunter2@db/shop?sslaccept=strict", "\"sslaccept\""},
      {"postgresql://u:hunter2/x@db/shop", "port"},
      {"postgresql://u:x@hunter2@db/shop", "one @"},
      {"postgresql://u:1/?hunter2@db/shop", "one of the parameters"},
      {"postgresql://db/shop?password=x&hunter2", "one of the parameters"},
      {"postgresql://u:%hunter2@db/shop", "%25"},
      {"u:hunter2@db/shop", "add postgresql://"},
      {"u:hunter2@db:5432/shop?sslmode=require", "add postgresql://"},
      {"password=x hunter2", "key=value"},
      {"host=db;database=shop;password=hunter2", "value of host"},
      {"host=/run/postgresql;password=hunter2", "value of host"},
      {"host=db;pass=hunter2", "value of host"},
      {"host=u:hunter2@db", "value of host"},
      {"Host=db;Database=shop;Password=hunter2", ".NET"},
      {"host=db user= password=hunter2", "value of user"},
      {"host=db options= password=hunter2", "value of options"},
      {"host=db dbname=shop,Pwd=hunter2", "value of dbname"},
      {"host=postgresql://u:hunter2@db", "one URL"},
      {"postgresql://db/shop&password=hunter2", "value of dbname"},
      {"postgresql://db/shop?password:hunter2", "one of the parameters"},
      {"postgresql://u@a/shop,postgresql://u:hunter2@b/shop", "one URL"},
      {"postgresql://db/shop\nAPI_KEY=hunter2", "one line"},
      {"PGPASSWORD=hunter2 psql -h db", "command around"},
      {"psql 'postgresql://u:hunter2@db/shop' -U other", "command around"},
      {"\"postgresql://u:hunter2@db/shop", "quotes"},
  };
  for (const auto& [text, part] : cases) {
    const auto url = Url::parse(text);
    REQUIRE(!url);
    INFO(url.error().text);
    CHECK(url.error().text.find(part) != std::string::npos);
    CHECK(url.error().text.find("hunter2") == std::string::npos);
  }
}

TEST_CASE("a missing URL is reported as missing") {
  for (const char* text : {"", " \n", "DATABASE_URL=", "''"}) {
    CHECK(Url::parse(text).error().text.starts_with("postgres.url: the URL is missing"));
  }
}

TEST_CASE("a URL is accepted with the text that is copied along with it") {
  const std::string url = "postgresql://u:p@db/shop?sslmode=require";
  for (const auto& text :
       {" " + url + " \r\n\r\n", "\xEF\xBB\xBF" + url, '"' + url + '"', "psql '" + url + "'", "psql " + url,
        "DATABASE_URL=" + url, "export DATABASE_URL='" + url + "'", "DB = \"" + url + "\""}) {
    CAPTURE(text);
    const auto parsed = Url::parse(text);
    REQUIRE(parsed.ok());
    CHECK(parsed->text() == url);
  }
  CHECK(Url::parse("psql \"host=db password='a b'\"")->text() == "host=db password='a b'");
}

TEST_CASE("punctuation is accepted where libpq can use it") {
  for (const char* text : {"host=db password=a;password=b", "host=/run/a=b,@abstract,::1", "dbname=a;b user=IAM:me",
                           "options='-c app.url=https://a'", "postgresql://db/shop?options=endpoint%3Dep-1"}) {
    CAPTURE(text);
    CHECK(Url::parse(text).ok());
  }
}

TEST_CASE("possible parts of a password are masked if libpq parses them as something else") {
  CHECK(Url::parse("postgresql://u:12/se@db/shop")->mask(R"(server at "u", port 12: no database "se@db/shop")") ==
        R"(server at "u", port ***: no database "***@db/shop")");
  CHECK(Url::parse("postgresql://u%3Ahunter2@db/shop")->mask("role \"u:hunter2\"") == "role \"***\"");
  CHECK(Url::parse("postgresql://shop:shop@db/shop")->mask("user \"shop\"") == "user \"shop\"");
}
