using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Help;

namespace KvStore.Cli;

/// <summary>Tests the --help output of every command.</summary>
public sealed class HelpSpec
{
    private static readonly Command Root = AllCommands.Create();

    public static TheoryData<string> Every => [.. WithSubcommands(Root).Select(HelpExamples.PathOf)];

    [Theory]
    [MemberData(nameof(Every))]
    public void Each_command_has_one_or_two_valid_examples(string path)
    {
        var command = WithSubcommands(Root).Single(candidate => HelpExamples.PathOf(candidate) == path);
        var examples = HelpExamples.Of(command);
        Assert.InRange(examples.Count, 1, command == Root ? 4 : 2);
        foreach (var example in examples)
        {
            var parsed = Root.Parse(WithoutShell(example));
            // There are no such files here.
            Assert.All(parsed.Errors, error => Assert.StartsWith("File does not exist", error.Message, StringComparison.Ordinal));
            Assert.Contains(command, WithParents(parsed.CommandResult.Command));
        }
    }

    [Fact]
    public void There_is_no_example_of_a_command_that_is_gone() => Assert.Equal(Every.Count, HelpExamples.Count);

    private static IEnumerable<Command> WithSubcommands(Command command) =>
        command.Subcommands.SelectMany(WithSubcommands).Prepend(command);

    private static IEnumerable<Command> WithParents(Command command) =>
        command.Parents.OfType<Command>().SelectMany(WithParents).Prepend(command);

    /// <summary>Strips the shell syntax from an example.</summary>
    private static string WithoutShell(string example) =>
        example.Split([" # ", " < ", " > "], StringSplitOptions.None)[0].TrimEnd();
}
