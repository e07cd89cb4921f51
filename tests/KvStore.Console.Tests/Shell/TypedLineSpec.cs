using FsCheck;
using FsCheck.Fluent;
using Petabridge.Cmd.Shell;

namespace Petabridge.Cmd.Tests.Shell;

/// <summary>Tests how a line is split into words.</summary>
public sealed class TypedLineSpec
{
    [Theory]
    [InlineData("kv  ring ", "kv|ring")]
    [InlineData("kv locate -k \"two words\"", "kv|locate|-k|two words")]
    [InlineData("-k \"\" x", "-k||x")]
    [InlineData("a\\ b \\\"", "a b|\"")]
    [InlineData("", "")]
    public void Spaces_separate_words_unless_they_are_quoted(string line, string words) =>
        Assert.Equal(words, string.Join('|', TypedLine.Split(line)!));

    [Theory]
    [InlineData("kv \"ring")]
    [InlineData("kv ring\\")]
    public void An_unterminated_line_is_invalid(string line) => Assert.Null(TypedLine.Split(line));

    [Fact]
    public void Words_that_are_joined_are_split_again() => Prop.ForAll(
        ArbMap.Default.ArbFor<string[]>(), words =>
        {
            var given = words.Select(word => word ?? "").ToArray();
            Assert.Equal(given, TypedLine.Split(TypedLine.Join(given)));
        }).QuickCheckThrowOnFailure();
}
