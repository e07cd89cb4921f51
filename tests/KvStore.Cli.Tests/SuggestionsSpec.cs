using KvStore.Cli.Commands;
using KvStore.Cli.ShellCompletion;

namespace KvStore.Cli;

/// <summary>Tests tab completion.</summary>
public sealed class SuggestionsSpec
{
    [Theory]
    [InlineData("kv sta", "stats status")]
    [InlineData("./kv bucket ", "change create drop empty list")]
    [InlineData("/usr/local/bin/kv completion ", "bash zsh")]
    [InlineData("kv bucket create sessions --policy l", "lww")]
    [InlineData("kv up --no", "--nodes")]
    [InlineData("kv verify .k", "")]
    public void A_prefix_is_completed(string line, string completions) =>
        Assert.Equal(completions, Suggested("[suggest]", line));

    [Fact]
    public void Text_after_the_cursor_is_ignored() =>
        Assert.Equal("stats status", Suggested("[suggest:6]", "kv sta --json"));

    [Theory]
    [InlineData("[suggest:99]")]
    [InlineData("[suggest:x]")]
    [InlineData("[suggest:-1]")]
    public void A_cursor_past_the_end_is_clamped(string directive) => Assert.Equal("status", Suggested(directive, "kv statu"));

    [Fact]
    public void Without_a_line_every_command_is_suggested() =>
        Assert.Equal(Suggested("[suggest]", "kv "), Suggested("[suggest:3]"));

    private static string Suggested(params string[] args) =>
        string.Join(' ', Suggestions.For(AllCommands.Create(), args).Order(StringComparer.Ordinal));
}
