using Akka.Configuration;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

public sealed class HoconReaderSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-hocon-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Keys_keep_their_line_numbers() => Assert.Equal(
        ["a:1", "a.b:2", "a.c.d:3", "a.e:4", "a.f:5", "a.f.g:5", "a.f.h:6", "a.i:8", "a.j:12", "k.l.m:14", "n:15", "o:16"],
        Read(""""
            a {            # a brace in a comment: }
              b = "x = { y"
              c.d : 1 // e = 2
              e += { z = 1 }
              f { g = 1,
                h = ${?NOWHERE} }

              i = """
              not.a.key = 1
              }
              """
              j = [1,
                2] }
            k."l".m = 5s
            n=1
            o = yes it is
            """").Lines.Select(line => $"{line.Path}:{line.Line}"));

    [Fact]
    public void Later_settings_win_and_sections_are_merged()
    {
        var config = Read("a { x = 1, y = 1 }, b = 1\na { y = 2, z = 2 }\na.x = 3\nb = { c = 1 } { d = 2 }").ToConfig();
        Assert.Equal(
            (3, 2, 2, 1, 2),
            (config.GetInt("a.x"), config.GetInt("a.y"), config.GetInt("a.z"), config.GetInt("b.c"), config.GetInt("b.d")));
    }

    [Fact]
    public void Json_is_HOCON()
    {
        var config = Read("""{ "a": { "b": [1, 2, 3,], "c": "\u00fc\n", "d": true, "e": null }, "f.g": [] }""").ToConfig();
        Assert.Equal([1, 2, 3], config.GetIntList("a.b"));
        Assert.Equal("ü\n", TextOf(config, "a.c"));
        Assert.True(config.GetBoolean("a.d"));
        Assert.Null(config.GetString("a.e"));
        Assert.Empty(config.GetStringList("\"f.g\""));
    }

    [Theory]
    [InlineData("a = x y  z   # and no more", "x y  z")]
    [InlineData("a = \"x # y\"\" = {\" z", "x # y = { z")]
    [InlineData("a = \"  x \"", "  x ")]
    [InlineData("a = \"null\"", "null")]
    [InlineData("a = \"\"\"\"x\\y\"\"\"\"", "\"x\\y\"")]
    [InlineData("a = Some.Type+Nested", "Some.Type+Nested")]
    [InlineData("a = \"\"", "")]
    public void A_string_value_is_read_as_written(string text, string expected) =>
        Assert.Equal(expected, TextOf(Read(text).ToConfig(), "a"));

    /// <summary>HOCON as Akka.NET's documentation shows it, which its own parser reads the same way.</summary>
    [Theory]
    [InlineData("a = 1\na = 2", "2")]
    [InlineData("a = 1, a = 2", "2")]
    [InlineData("a { b = 1 }\na = 2", "2")]
    [InlineData("a = ${b}\nb = 2", "2")]
    [InlineData("b = 1\na = ${b}\nb = 2", "2")]
    [InlineData("a = ${b}\nb = ${c}/x\nc = ${d}/y\nd = z", "z/y/x")]
    [InlineData("a = ${s.x}\ns { x = 1 } s { x = 2 }", "2")]
    [InlineData("b { c = 1 } a = 3", "3")]
    [InlineData("b { c = 1 } d { e = 1 }\na = 3", "3")]
    [InlineData("a = x;", "x;")]
    public void The_last_assignment_wins(string text, string expected)
    {
        Assert.Equal(expected, Read(text).ToConfig().GetString("a"));
        Assert.Equal(
            expected, ConfigurationFactory.ParseString(text.Replace(", ", "\n", StringComparison.Ordinal)).GetString("a"));
    }

    [Fact]
    public void A_reference_means_a_setting_or_an_environment_variable()
    {
        var config = Read("""
            base = /data
            dir = ${base}/${NODE}
            list = [${base}] ["b"]
            list += c
            part { x { y = 1 } }
            copy = ${part}
            copy.x.y = 2
            dir = ${dir}/more
            unset = ${?NOWHERE}
            """).ToConfig();
        Assert.Equal("/data/n1/more", config.GetString("dir"));
        Assert.Equal(["/data", "b", "c"], config.GetStringList("list"));
        Assert.Equal((1, 2), (config.GetInt("part.x.y"), config.GetInt("copy.x.y")));
        Assert.False(config.HasPath("unset"));
    }

    [Fact]
    public void An_included_file_is_inserted_in_place_and_keeps_its_own_line_numbers()
    {
        File.WriteAllText(Path.Combine(_folder, "inner.conf"), "\nx = 1\nz = ${x}${top}");
        var settings = Read("top = 0\na {\n include required(file(\"inner.conf\"))\n y = 2 }");
        Assert.Equal(
            [
                ("top", "outer.conf", 1), ("a", "outer.conf", 2), ("a.x", "inner.conf", 2), ("a.z", "inner.conf", 3),
                ("a.y", "outer.conf", 4),
            ],
            settings.Lines.Select(line => (line.Path, Path.GetFileName(line.File), line.Line)));
        Assert.Equal(10, settings.ToConfig().GetInt("a.z"));
    }

    /// <summary>Akka.NET's own parser silently ignores most of these, and crashes on some.</summary>
    [Theory]
    [InlineData("a {\n b = 1", "1: this '{' is never closed")]
    [InlineData("a { b = 1 } }\nc = 2", "1: there is an extra '}'")]
    [InlineData("{ a = 1 }\nc = 2", "2: 'c' comes after the end")]
    [InlineData("a = [1, 2\nb = 2", "2: '=' is not allowed")]
    [InlineData("\na = [1", "2: this '[' is never closed")]
    [InlineData("a = \"x\nb = 2\"", "1: this \" is never closed")]
    [InlineData("a = \"\"\"x\"\"", "1: this \"\"\" is never closed")]
    [InlineData("a = \"C:\\data\"", "1: '\\d' has no meaning in quotes")]
    [InlineData("a = \"\\u12x4\"", "1: '\\u12x4' is not a character")]
    [InlineData("a 1\nb = 2", "1: 'a 1' has no value")]
    [InlineData("a =\nb = 2", "1: a value is missing")]
    [InlineData("a = 1 b = 2", "1: '=' is not allowed in a text without quotes")]
    [InlineData("a = ::1", "1: ':' is not allowed in a text without quotes")]
    [InlineData("a = ${b}", "1: ${b} is neither a setting nor an environment variable")]
    [InlineData("b = 1\na = ${b.c}", "2: ${b.c} is neither a setting nor an environment variable")]
    [InlineData("a = ${b", "1: this '${' is never closed")]
    [InlineData("a = “b”", "1: “ is a typographic quote")]
    [InlineData("a = $b", "1: '$' is not allowed in a text")]
    [InlineData("a = ${?b}x\nb = ${?a}y", "2: ${a} refers to itself through others")]
    [InlineData("a = 12345678${?b}${?b}${?b}\nb = ${?a}${?a}${?a}", "1: ${b} refers to itself through others, or is too long")]
    [InlineData("a = caf\uFFFD", "1: 'caf\uFFFD' is not UTF-8")]
    [InlineData("a = 1\na += 2", "2: 'a' is not a list")]
    [InlineData("a = x [1]", "1: texts, lists and sections cannot be joined")]
    [InlineData("= 1", "1: '=' cannot begin a key")]
    [InlineData("a = 1,,b = 2", "1: ',' cannot begin a key")]
    [InlineData("a. = 1", "1: '=' cannot begin a key")]
    [InlineData("include \"nowhere.conf\"", "1: there is no file ")]
    [InlineData("include \"outer.conf\"", "1: files include each other")]
    public void A_syntax_error_is_reported_with_its_location(string text, string mistake) =>
        Assert.StartsWith(
            $"outer.conf:{mistake}", Assert.Throws<FormatException>(() => Read(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("a{a{")]
    [InlineData("a = [[[[")]
    public void Excessive_nesting_is_an_error(string text) => Assert.Contains("more than 100 ",
        Assert.Throws<FormatException>(() => Read(text + string.Concat(Enumerable.Repeat(text[^2..], 100_000)))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_path_with_too_many_segments_is_an_error() => Assert.Contains("more than 100 ",
        Assert.Throws<FormatException>(() => Read(string.Join('.', Enumerable.Repeat("a", 100_000)) + " = 1")).Message,
        StringComparison.Ordinal);

    /// <summary>A few lines whose expansion would exhaust any memory or stack.</summary>
    [Theory]
    [InlineData("a{0} = ${{a{1}}}${{a{1}}}", 60)]
    [InlineData("a{0} = [${{a{1}}}, ${{a{1}}}]", 60)]
    [InlineData("a{0} = [${{a{1}}}]", 20_000)]
    [InlineData("a{0} {{ b = ${{a{1}}} }}", 20_000)]
    public void References_that_expand_without_bound_are_an_error(string line, int lines)
    {
        var text = "a0 = 12345678\n"
            + string.Join('\n', Enumerable.Range(1, lines).Select(number => string.Format(null, line, number, number - 1)));
        Assert.Contains("is too long", Assert.Throws<FormatException>(() => Read(text)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Files_that_include_each_other_twice_are_too_long_together()
    {
        for (var number = 0; number < 18; number++)
            File.WriteAllText(
                Path.Combine(_folder, $"{number}.conf"), $"include \"{number + 1}.conf\"\ninclude \"{number + 1}.conf\"");
        File.WriteAllText(Path.Combine(_folder, "18.conf"), "");
        Assert.Contains(
            "too long", Assert.Throws<FormatException>(() => Read("include \"0.conf\"")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_have_a_maximum_length()
    {
        Assert.Equal(1, Read("#" + new string('x', 1_000_000) + "\na = 1").ToConfig().GetInt("a"));
        Assert.Contains(
            "too long", Assert.Throws<FormatException>(() => Read("#" + new string('x', 10_000_000))).Message,
            StringComparison.Ordinal);
    }

    private static string TextOf(Config config, string path) => new SettingsReader(config).Text(path);

    private HoconSettings Read(string text)
    {
        var path = Path.Combine(_folder, "outer.conf");
        File.WriteAllText(path, text);
        return HoconReader.ReadFile(path, name => name == "NODE" ? "n1" : null);
    }
}
