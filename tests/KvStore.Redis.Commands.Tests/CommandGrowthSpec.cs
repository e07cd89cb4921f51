using System.Text;
using KvStore.Parsers;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Tests;

/// <summary>Grows the number and the length of the arguments of commands, which are encoded, decoded and parsed.</summary>
[Trait("Run", "Release")]
public sealed class CommandGrowthSpec
{
    [Theory]
    [InlineData("` ~ ~`")]
    [InlineData(" 1 `1` `1`")]
    [InlineData(" `1`")]
    public void Parsing_any_command_costs_in_proportion_to_its_arguments(string arguments) =>
        InputGrowth.Check($"ANY k{arguments}", line =>
        {
            var sent = Decoded(line);
            foreach (var command in CommandTable.All)
                _ = CommandTable.TryParse(new Invocation(command.Name, sent.Arguments), out _, out _);
        });

    [Theory]
    [InlineData("SET k `v`` GET`")]
    [InlineData("ZADD k` CH`` ~ m~`")]
    [InlineData("HSET `k`` f~ v`")]
    [InlineData("GEOADD k` CH`` 1 1 m~`")]
    [InlineData("GEOSEARCH k FROMLONLAT 1.`1` 1 BYRADIUS 1 km` ASC`")]
    [InlineData("BITFIELD k` GET u8 ~`` OVERFLOW SAT`")]
    [InlineData("SORT k` GET #`` ALPHA` BY `p`")]
    [InlineData("XADD k` NOMKSTREAM` *` f~ v`")]
    [InlineData("XREAD` COUNT 1` STREAMS` k~`` 0`")]
    [InlineData("XCLAIM k g c 0` ~-1`` FORCE`")]
    [InlineData("ZUNION 1 k` WEIGHTS 1`` AGGREGATE SUM`")]
    [InlineData("HSCAN k 0` COUNT 1` MATCH `*a`")]
    [InlineData("INCRBYFLOAT k `1`.`1`e`1`")]
    [InlineData("RESTORE k 0 `p`` REPLACE`")]
    [InlineData("EVAL `type(~);`return{`~,`'`s`'} 0` a`")]
    [InlineData("EVAL return`(`1`)` 0")]
    [InlineData("EVAL return#cjson.decode(ARGV[1]) 0 `[``~,`1`]`")]
    public void A_command_on_an_empty_key_costs_in_proportion_to_its_arguments(string template) =>
        InputGrowth.Check(template, line => new TestKeys().Run(Decoded(line), new CommandContext(1, 1, 1 << 20)));

    /// <summary>A command beyond the limits of the encoding becomes one that is refused.</summary>
    private static Invocation Decoded(byte[] line) =>
        InvocationCodec.TryRead(InvocationCodec.Encode(TestKeys.Read(Encoding.Latin1.GetString(line).Split(' '))), out var read)
            ? read
            : TestKeys.Read("GET");
}
