using System.Text;
using KvStore.Node.Settings;
using KvStore.Parsers;

namespace KvStore.Node.Tests.Settings;

/// <summary>Any settings file is accepted or reported as an error, and uses memory in proportion to its size.</summary>
public sealed class GeneratedSettingsSpec
{
    /// <summary>
    /// A four-character setting becomes several objects, and a text is parsed up to twenty times while references are resolved.
    /// </summary>
    private const int BytesPerByte = 20_000;

    private static readonly string[] Valid =
    [
        "kv-store { node { data = \"/data\", rack = r1 }\n  cluster.seeds = [\"a:4053\", \"b:4053\"] }",
        "base = /data # here\ndir = ${base}/n1\nlist = [${base}] [\"b\"]\nlist += c\npart { x { y = 1 } }\ncopy = ${part}\n"
        + "copy.x.y = 2\nunset = ${?NOWHERE}",
        "{ \"akka\": { \"actor\": { \"provider\": null, \"debug\": [1, [2, 3], { \"a\": true }] } } }",
        "a = ${b}\nb = ${c}\nc = \"\"\"any \"text\"\"\"\" // and more\n\"/user/a b\".router = \"x\\ty\\u0041\"\ntime = 5 s",
    ];

    [Fact]
    public void Any_text_is_parsed_or_reported_as_an_error() => ParserFuzzer.Run<FormatException>(
        [.. Valid.Select(Encoding.UTF8.GetBytes)],
        bytes => HoconReader.ReadText(SettingsText.Read(new MemoryStream(bytes))).ToConfig() is not null, BytesPerByte);

    [Theory]
    [InlineData("a{0} = {0}\n")]
    [InlineData("list += {0}\n")]
    [InlineData("a.b.c {{ d{0} = {0} }}\n")]
    public void Ten_times_the_settings_take_ten_times_the_memory(string line) => ParserFuzzer.GrowsWithItsInput(
        300,
        lines => string.Concat(Enumerable.Range(0, lines).Select(number => string.Format(null, line, number))),
        text => HoconReader.ReadText(text).ToConfig());
}
