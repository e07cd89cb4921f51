namespace KvStore.Redis.Commands.HyperLogLogs;

/// <summary>
/// The improved estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches". It uses only operations
/// that IEEE 754 rounds exactly, so every node computes the same count.
/// </summary>
internal static class Cardinality
{
    /// <summary>1 / (2 ln 2).</summary>
    private const double Alpha = 0.721347520444481703680;

    public static long Estimate(ReadOnlySpan<byte> registers)
    {
        Span<int> histogram = stackalloc int[64];
        foreach (var register in registers) histogram[register]++;
        double count = registers.Length;
        var sum = count * Tau((count - histogram[HyperLogLog.MaxRank]) / count);
        for (var rank = HyperLogLog.MaxRank - 1; rank > 0; rank--) sum = (sum + histogram[rank]) * 0.5;
        sum += count * Sigma(histogram[0] / count);
        return (long)Math.Round(Alpha * count * count / sum, MidpointRounding.AwayFromZero);
    }

    /// <summary>The correction for the fraction of registers that are zero.</summary>
    private static double Sigma(double x)
    {
        if (x == 1) return double.PositiveInfinity;
        var sum = x;
        var before = -1.0;
        for (var weight = 1.0; sum != before; weight *= 2)
        {
            x *= x;
            before = sum;
            sum += x * weight;
        }
        return sum;
    }

    /// <summary>The correction for the fraction of registers that are not saturated.</summary>
    private static double Tau(double x)
    {
        if (x is 0 or 1) return 0;
        var sum = 1 - x;
        var before = -1.0;
        for (var weight = 0.5; sum != before; weight /= 2)
        {
            x = Math.Sqrt(x);
            before = sum;
            sum = sum - (1 - x) * (1 - x) * weight;
        }
        return sum / 3;
    }
}
