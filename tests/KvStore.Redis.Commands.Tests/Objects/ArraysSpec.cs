using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>What the comparison with redis-server cannot show.</summary>
public sealed class ArraysSpec
{
    private readonly TestKeys _keys = new();

    [Theory]
    [InlineData("ARRING k 3 a b c d; ARRING k 2 e; ARLASTITEMS k 9", "*2 $1 d $1 e")]
    [InlineData("ARINSERT k a; ARDEL k 0; EXISTS k", ":0")]
    [InlineData("ARSET k 18446744073709551614 a; ARLEN k", "$20 18446744073709551615")]
    [InlineData("ARSET k 18446744073709551614 a b", "-ERR array index overflow")]
    [InlineData("ARSET k 0 a; ARSEEK k 18446744073709551614; ARINSERT k b; ARINSERT k c", "-ERR insert index overflow")]
    [InlineData("ARSET k 0 aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa; ARGREP k - + RE (a*)*b", "*0")]
    public void The_last_command_has_this_reply(string commands, string expected) =>
        Assert.Equal(expected, Resp.Shown(Resp.Of(Array.ConvertAll(commands.Split("; "), Run)[^1])));

    [Theory]
    [InlineData("((a{255}){255}){255}")]
    [InlineData("(){255}{255}{255}{255}")]
    public void Expanding_an_expression_is_metered(string pattern) => Assert.Throws<RefusedException>(
        () => RegexParser.Compile(TestKeys.Bytes(pattern).Span, ignoresCase: false, new WorkBudget { Limit = 100_000 }));

    [Fact]
    public void The_cursor_is_no_element_even_if_a_merge_has_left_nothing_else()
    {
        _keys["k"] = KeyValue.Of(Members.OfSorted(ObjectType.Array, [ArrayCells.Cursor(7)]));
        Assert.Equal(Reply.Zero, Run("ARLEN k"));
        Assert.Equal("*0\r\n", Resp.Of(Run("ARLASTITEMS k 3")));
        Run("ARRING k 9 a");
        var page = MemberPage.Read(Run("KV.MEMBERS k 9"))!;
        Assert.Equal((1L, 7UL), (page.Size, ArrayCells.IndexOf(Assert.Single(page.Members))));
    }

    private Reply Run(string command) => _keys.Run(TestKeys.Read(command.Split(' ')), TestKeys.At(1));
}
