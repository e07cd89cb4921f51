namespace KvStore.Parsers;

/// <summary>
/// Checks the contract of every parser: any input is either parsed or rejected in the documented way, and uses time and
/// memory in proportion to its size.
/// </summary>
internal static class ParserFuzzer
{
    /// <summary>The fixed memory allowance for a rejection: the exception, its message and its stack trace.</summary>
    private const int Refusal = 32 * 1024;

    /// <summary>The number of inputs per parser; a million in the long form.</summary>
    public static int Inputs { get; } = TestLength.Of(3_000, 1_000_000);

    /// <summary>Like <see cref="Run{TRefusal}"/>, for a parser that rejects only through its return value.</summary>
    public static void Run(IReadOnlyList<byte[]> valid, Func<byte[], bool> read, int bytesPerByte, int atLeast = Refusal) =>
        Run<Never>(valid, read, bytesPerByte, atLeast);

    /// <summary>Runs a parser on generated inputs. A failure reports the input's number and bytes.</summary>
    /// <typeparam name="TRefusal">The exception that the parser throws to reject an input.</typeparam>
    /// <param name="valid">Inputs that the parser accepts.</param>
    /// <param name="read">Parses one input; returns false to reject it.</param>
    /// <param name="bytesPerByte">The memory allowed per byte of input.</param>
    /// <param name="atLeast">The memory allowed for any input, for what the parser allocates up front.</param>
    public static void Run<TRefusal>(
        IReadOnlyList<byte[]> valid, Func<byte[], bool> read, int bytesPerByte, int atLeast = Refusal)
        where TRefusal : Exception
    {
        foreach (var input in valid) Assert.True(read(input), $"A valid input is refused: {Convert.ToHexString(input)}");
        var inputs = new GeneratedInputs(valid);
        var taken = 0;
        var refused = 0;
        for (var number = 0; number < Inputs; number++)
        {
            var input = inputs[number];
            var before = GC.GetAllocatedBytesForCurrentThread();
            try
            {
                if (read(input)) taken++;
                else refused++;
            }
            catch (TRefusal)
            {
                refused++;
            }
            catch (Exception other)
            {
                Assert.Fail($"Input {number} is neither read nor refused: {other}\n{Convert.ToHexString(input)}");
            }
            var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            if (bytes > atLeast + (long)bytesPerByte * input.Length)
                Assert.Fail(
                    $"Input {number} of {input.Length} bytes takes {bytes} bytes of memory\n{Convert.ToHexString(input)}");
        }
        Assert.True(
            taken > Inputs / 100 && refused > Inputs / 100,
            $"Of {Inputs} inputs {taken} were read and {refused} refused: they try too little.");
        InputGrowth.CheckMutations(valid, input =>
        {
            try
            {
                read(input);
            }
            catch (TRefusal)
            {
                // A refusal has the same limits.
            }
        });
    }

    /// <summary>Checks that an input of ten times the usual size takes about ten times the memory and work.</summary>
    /// <param name="usual">The usual input size, in the parser's own unit.</param>
    /// <param name="inputOf">Creates a valid input of a given size.</param>
    /// <param name="read">Parses the input.</param>
    public static void GrowsWithItsInput<T>(int usual, Func<int, T> inputOf, Action<T> read)
    {
        var one = inputOf(usual);
        var ten = inputOf(10 * usual);
        read(one); // excludes one-time allocations
        var before = GC.GetAllocatedBytesForCurrentThread();
        read(one);
        var byOne = GC.GetAllocatedBytesForCurrentThread() - before;
        read(ten);
        var byTen = GC.GetAllocatedBytesForCurrentThread() - before - byOne;
        // Lists grow by doubling, so the two sizes may differ by one extra doubling. A background collection adds up to 8 KB.
        Assert.True(
            byTen <= 20 * byOne + (12 << 10), $"Ten times the input takes {byTen} bytes of memory, and the usual one {byOne}.");
        if (InputGrowth.Compare(() => read(one), () => read(ten), 10 * usual) is { } costs) Assert.Fail(costs);
    }

    private sealed class Never : Exception;
}
