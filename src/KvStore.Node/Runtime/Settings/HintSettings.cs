using KvStore.Core.Hints;

namespace KvStore.Node.Settings;

/// <summary>Section <c>kv-store.hints</c>.</summary>
/// <param name="Keeping">The limits on storing and delivering hints for other nodes.</param>
/// <param name="Taking">The rate at which this node accepts hints from other nodes.</param>
internal sealed record HintSettings(HintOptions Keeping, HintAdmissionOptions Taking)
{
    private const long LargestStore = 1L << 50;
    private const long LargestRate = 1L << 40;

    internal static HintSettings Read(SettingsReader reader, MemoryBudget memory)
    {
        var keeping = new HintOptions
        {
            Window = reader.Duration("kv-store.hints.window", TimeSpan.FromSeconds(1), TimeSpan.FromDays(365)),
            MaxBytes = reader.Bytes("kv-store.hints.max-bytes", 0, LargestStore),
            MaxHints = (int)Math.Min(reader.Int("kv-store.hints.max-hints", 0, 100_000_000), memory.MaxHints),
            MaxInFlight = reader.Int("kv-store.hints.in-flight", 1, 100_000),
            MaxAsk = reader.Int("kv-store.hints.in-flight-per-node", 1, 10_000),
        };
        var taking = new HintAdmissionOptions
        {
            StartRate = reader.Bytes("kv-store.hints.start-rate", 1, LargestRate),
            MinRate = reader.Bytes("kv-store.hints.min-rate", 1, LargestRate),
            MaxRate = reader.Bytes("kv-store.hints.max-rate", 1, LargestRate),
        };
        if (!reader.AreGood("kv-store.hints.min-rate", "kv-store.hints.start-rate", "kv-store.hints.max-rate"))
            return new HintSettings(keeping, taking);
        if (taking.MinRate > taking.StartRate || taking.StartRate > taking.MaxRate)
            reader.Mistake("kv-store.hints.start-rate", $"is {taking.StartRate}, and must be between min-rate and max-rate");
        return new HintSettings(keeping, taking);
    }
}
