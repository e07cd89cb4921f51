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

    [Theory]
    [MemberData(nameof(Every))]
    public void The_help_fits_100_columns(string path)
    {
        // The paths of the manual and of the script depend on the installation.
        var invocation = $"  {Installation.Kv} ";
        var lines = HelpOf(path == "kv" ? "" : path).TakeWhile(line => line != "Manual:")
            .Select(line => line.StartsWith(invocation, StringComparison.Ordinal) ? $"  ./kv {line[invocation.Length..]}" : line)
            .ToList();
        Assert.Contains("Examples:", lines);
        Assert.All(lines, line => Assert.True(line.Length <= 100, line));
    }

    [Fact]
    public void The_overview_lists_every_command_once_under_its_task()
    {
        var lines = HelpOf("");
        Assert.All(Root.Subcommands, command =>
            Assert.Single(lines, line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal)));
        var group = lines.SkipWhile(line => line != "Control access:").Skip(1).TakeWhile(line => line.Length > 0);
        Assert.Equal("account cert audit", string.Join(' ', group.Select(line => line.Split(' ')[2]).Except([""])));
    }

    [Fact]
    public void Only_a_checkout_lists_the_commands_for_development()
    {
        Assert.Contains("Develop KvStore:", HelpOf(""));
        Assert.DoesNotContain("Develop KvStore:", HelpOf("", inCheckout: false));
    }

    [Fact]
    public void A_description_wraps_within_its_column() =>
        Assert.Equal("  up   one two\n       three\n", HelpColumns.Row("up", 4, "one two three", width: 14));

    private static string[] HelpOf(string path, bool inCheckout = true)
    {
        var root = AllCommands.Create();
        foreach (var verb in ScriptVerbs.Create())
            root.Subcommands.Single(command => command.Name == verb.Name).Hidden = !inCheckout;
        using var output = new StringWriter();
        Assert.Equal(0, root.Parse($"{path} --help".Trim()).Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString().Split('\n');
    }

    private static IEnumerable<Command> WithSubcommands(Command command) =>
        command.Subcommands.SelectMany(WithSubcommands).Prepend(command);

    private static IEnumerable<Command> WithParents(Command command) =>
        command.Parents.OfType<Command>().SelectMany(WithParents).Prepend(command);

    /// <summary>Strips the shell syntax from an example.</summary>
    private static string WithoutShell(string example) =>
        example.Split([" # ", " < ", " > "], StringSplitOptions.None)[0].TrimEnd();
}
