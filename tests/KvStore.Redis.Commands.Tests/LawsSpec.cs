namespace KvStore.Redis.Commands.Tests;

/// <summary>Tests the laws that hold for every command in every state.</summary>
public sealed class LawsSpec
{
    private const int Trials = 20_000;
    private const long Now = 1000;

    [Fact]
    public void Equal_inputs_give_equal_decisions() =>
        ForAll((command, held, _) =>
            Assert.Equal(Shown(command.Run(held, TestKeys.At(Now))), Shown(command.Run(held, TestKeys.At(Now)))));

    [Fact]
    public void A_read_only_command_changes_nothing() => ForAll((command, held, _) =>
    {
        if (command.Access == AccessMode.Reads) Assert.Null(command.Run(held, TestKeys.At(Now)).Change);
    });

    [Fact]
    public void A_write_only_command_does_not_depend_on_the_stored_value() => ForAll((command, held, _) =>
    {
        if (command.Access == AccessMode.Writes)
            Assert.Equal(Shown(command.Run(KeyValue.Nothing, TestKeys.At(Now))), Shown(command.Run(held, TestKeys.At(Now))));
    });

    [Fact]
    public void An_expired_value_is_treated_as_absent_except_that_it_may_be_deleted() => ForAll((command, held, _) =>
    {
        if (!held.IsPast(Now)) return;
        var absent = command.Run(held.Emptied(), TestKeys.At(Now));
        var expired = command.Run(held, TestKeys.At(Now));
        var onlyDeletes = absent.Change is null && expired.Change is Change.Delete;
        Assert.Equal(Shown(absent), Shown(onlyDeletes ? Decision.Only(expired.Answer) : expired));
    });

    [Fact]
    public void An_error_changes_nothing() => ForAll((command, held, _) =>
    {
        var decision = command.Run(held, TestKeys.At(Now));
        if (decision.Answer is Reply.Error) Assert.Null(decision.Change);
    });

    [Fact]
    public void A_write_only_command_is_idempotent() => ForAll((command, held, _) =>
    {
        if (command.Access != AccessMode.Writes || command.Run(held, TestKeys.At(Now)).Change is not { } change) return;
        var once = change.After(held);
        var twice = command.Run(once, TestKeys.At(Now)).Change?.After(once) ?? once;
        Assert.Equal((once.Exists, Latin(once), once.ExpiresAt), (twice.Exists, Latin(twice), twice.ExpiresAt));
    });

    [Fact]
    public void No_command_stores_a_value_above_the_size_limit() => ForAll((command, held, _) =>
    {
        var decision = command.Run(held, new CommandContext(Now, Random: 0, MaxValueBytes: 3));
        if (decision.Change is Change.Put put) Assert.InRange(put.Value.Length, 0, 3);
    });

    [Fact]
    public void The_result_of_a_command_does_not_depend_on_the_key_name() => ForAll((command, held, invocation) =>
    {
        var elsewhere = invocation with { Arguments = [TestKeys.Bytes("another"), .. invocation.Arguments.Skip(1)] };
        Assert.True(CommandTable.TryParse(elsewhere, out var same, out _));
        Assert.Equal(Shown(command.Run(held, TestKeys.At(Now))), Shown(((KeyCommand)same).Run(held, TestKeys.At(Now))));
    });

    /// <summary>
    /// Checks a law against generated single-key commands, including the parts of multi-key commands. A failure reports its seed.
    /// </summary>
    private static void ForAll(Action<KeyCommand, KeyValue, Invocation> law)
    {
        var tried = 0;
        for (var seed = 0; seed < Trials; seed++)
        {
            var generated = new GeneratedCommands(new Random(seed));
            var invocation = TestKeys.Read(generated.Next());
            var held = generated.Found();
            if (!CommandTable.TryParse(invocation, out var command, out _) || command is MultiKeyCommand) continue;
            foreach (var part in command is ScatterCommand spread ? spread.Parts : [invocation])
            {
                Assert.True(CommandTable.TryParse(part, out var one, out _));
                var broken = Record.Exception(() => law((KeyCommand)one, held, part));
                Assert.True(broken is null, $"seed {seed}, {one} on {held}: {broken?.Message}");
                tried++;
            }
        }
        Assert.True(tried > Trials / 2, $"Of {Trials} commands only {tried} were right: they try too little.");
    }

    private static string Shown(Decision decision) => decision.Change switch
    {
        Change.Put put => $"{Resp.Of(decision.Answer)}{Convert.ToHexString(put.Value.Span)} until {put.ExpiresAt}",
        var other => $"{Resp.Of(decision.Answer)}{other}",
    };

    private static string Latin(KeyValue held) => Convert.ToHexString(held.Bytes.Span);
}
