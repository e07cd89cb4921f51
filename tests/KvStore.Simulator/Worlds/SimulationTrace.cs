using System.Globalization;
using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace KvStore.Simulator.Worlds;

/// <summary>
/// Hashes all steps, in order, into one 64-bit number: two runs with the same hash took the same steps. It avoids .NET's hash
/// functions so that different processes agree.
/// </summary>
internal sealed class SimulationTrace(TextWriter? text)
{
    private const int MaxNames = 100_000;
    private const ulong Start = 0xCBF29CE484222325;
    private const ulong Prime = 0x9E3779B97F4A7C15;

    /// <summary>Names of actors and types repeat: each is hashed once.</summary>
    private readonly Dictionary<string, ulong> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<Type, (string Name, ulong Hash)> _types = [];

    public ulong Hash { get; private set; } = Start;

    public long Steps { get; private set; }

    public void Step(TimeSpan time, int machine, StepKind kind, string name)
    {
        Steps++;
        Fold(time, machine, kind, name, detail: 0);
        text?.WriteLine(Line(time, machine, kind, name));
    }

    /// <summary>Records that an actor handled a message within a step.</summary>
    public void Message(TimeSpan time, int machine, string actor, Type message)
    {
        if (!_types.TryGetValue(message, out var type))
        {
            var name = message.FullName ?? message.Name;
            _types.Add(message, type = (name, HashOf(name)));
        }
        Fold(time, machine, StepKind.Message, actor, type.Hash);
        text?.WriteLine($"{Line(time, machine, StepKind.Message, actor)} {type.Name}");
    }

    /// <summary>Records the bytes that a node wrote to a file within a step.</summary>
    public void Write(TimeSpan time, int machine, string path, ReadOnlySpan<byte> bytes)
    {
        var hash = XxHash3.HashToUInt64(bytes);
        Fold(time, machine, StepKind.Write, path, hash);
        text?.WriteLine($"{Line(time, machine, StepKind.Write, path)} {bytes.Length} bytes, hash {hash:x16}");
    }

    public static ulong HashOf(ReadOnlySpan<char> name)
    {
        var hash = Start ^ (ulong)name.Length;
        var bytes = MemoryMarshal.AsBytes(name);
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words) hash = Mix(hash, word);
        foreach (var rest in bytes[(words.Length * sizeof(ulong))..]) hash = Mix(hash, rest);
        return hash;
    }

    private static string Line(TimeSpan time, int machine, StepKind kind, string name) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds,14:0.0000} n{machine + 1} {kind,-8} {name}");

    private ulong HashOfKnown(string name)
    {
        if (_names.TryGetValue(name, out var known)) return known;
        if (_names.Count >= MaxNames) _names.Clear();
        var hash = HashOf(name);
        _names.Add(name, hash);
        return hash;
    }

    private void Fold(TimeSpan time, int machine, StepKind kind, string name, ulong detail)
    {
        var hash = Mix(Hash, (ulong)time.Ticks);
        hash = Mix(hash, ((ulong)(uint)machine << 32) | (uint)kind);
        Hash = Mix(Mix(hash, HashOfKnown(name)), detail);
    }

    private static ulong Mix(ulong hash, ulong value) => ulong.RotateLeft((hash ^ value) * Prime, 29);
}
