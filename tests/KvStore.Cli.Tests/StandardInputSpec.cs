using KvStore.Cli.Keys;

namespace KvStore.Cli;

/// <summary>A value that is read from the standard input.</summary>
public sealed class StandardInputSpec
{
    [Fact]
    public async Task All_of_standard_input_is_the_value()
    {
        var bytes = new byte[8 * 1024 * 1024];
        bytes[^1] = 1;
        using var input = new MemoryStream(bytes);
        Assert.True((await DataCommands.Whole(input, default)).Span.SequenceEqual(bytes));
    }

    [Fact]
    public async Task Endless_input_is_refused_as_soon_as_it_is_too_large()
    {
        await using var endless = File.OpenRead("/dev/zero");
        var refused = await Assert.ThrowsAsync<CliException>(() => DataCommands.Whole(endless, default));
        Assert.Contains("the maximum size of a value; nothing was written.", refused.Message, StringComparison.Ordinal);
    }
}
