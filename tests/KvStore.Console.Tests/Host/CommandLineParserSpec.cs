using Petabridge.Cmd.Host;

namespace Petabridge.Cmd.Tests.Host;

/// <summary>Tests the parsing of a typed line.</summary>
public sealed class CommandLineParserSpec
{
    private static readonly CommandPalette Palette = new("shop",
        [
            new CommandDefinitionBuilder().WithName("buy").WithDescription("Buys.")
                .WithArgument(b =>
                    b.WithName("what").WithDescription("what to buy").IsMandatory(true).AllowMultiple(true).WithSwitch("-w")
                        .WithSwitch("--what"))
                .WithArgument(b => b.WithName("count").WithDescription("how many").WithSwitch("-n").WithDefaultValue("1"))
                .WithArgument(b => b.WithName("quick").WithDescription("at once").WithSwitch("--quick")).Build(),
            new CommandDefinitionBuilder().WithName("list").WithDescription("Lists.").Build(),
        ]);

    [Theory]
    [InlineData("shop list", "list")]
    [InlineData("shop buy -w tea", "buy -w=tea")]
    [InlineData("shop buy --quick -w tea --what \"green tea\" -n 2", "buy --quick= -w=tea --what=green tea -n=2")]
    [InlineData("shop buy -w \"\"", "buy -w=")]
    [InlineData("shop buy -w C:\\temp\\new", "buy -w=C:\\temp\\new")]
    [InlineData("shop buy -w -5", "buy -w=-5")]
    public void A_line_becomes_a_command_with_each_switch_and_its_value(string line, string expected)
    {
        var (command, _) = CommandLineParser.Parse(line, [Palette]);
        Assert.Equal(
            expected, string.Join(' ', command!.Arguments.Select(one => $"{one.Item1}={one.Item2}").Prepend(command.Name)));
    }

    [Theory]
    [InlineData("", "There is no command. Nothing was done. 'help' lists all commands.")]
    [InlineData("shp list", "There is no palette 'shp'. Nothing was done. There are shop.")]
    [InlineData("shop", "'shop' needs a command after it. Nothing was done. There are buy, list.")]
    [InlineData("shop sell", "There is no command 'shop sell'. Nothing was done. There are buy, list.")]
    [InlineData("shop list -x", "'-x' is not a switch of 'shop list': it takes none. Nothing was done.")]
    [InlineData("shop buy tea", "'tea' is not a switch of 'shop buy': it takes -w, -n, --quick. Nothing was done.")]
    [InlineData("shop buy -w --quick", "'-w' needs a value. Nothing was done. An empty one is written as \"\".")]
    [InlineData("shop buy -n 2", "'shop buy' needs -w (what to buy). Nothing was done.")]
    [InlineData("shop buy -w tea -n 1 -n 2", "'-n' was given twice. Nothing was done.")]
    [InlineData("shop buy -w \"tea", "A quote is not closed, or the line ends with a backslash. Nothing was done.")]
    public void An_invalid_command_line_gets_the_reason_and_the_valid_choices(string line, string wrong) =>
        Assert.Equal((null, wrong), CommandLineParser.Parse(line, [Palette]));

    [Fact]
    public void Duplicate_command_or_switch_names_are_a_programming_error()
    {
        var list = new CommandDefinitionBuilder().WithName("list").Build();
        Assert.Throws<ArgumentException>(() => new CommandPalette("shop", [list, list]));
        Assert.Throws<ArgumentException>(() => new CommandDefinitionBuilder().WithName("a")
            .WithArgument(b => b.WithName("x").WithSwitch("-x")).WithArgument(b => b.WithName("y").WithSwitch("-x")));
        Assert.Throws<ArgumentException>(() => new CommandDefinitionBuilder().WithName("two words").Build());
    }
}
