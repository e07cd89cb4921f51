namespace KvStore.Benchmarks.Load;

/// <summary>The client of one load loop, which runs one operation at a time.</summary>
internal interface ILoadClient : IDisposable
{
    /// <summary>Whether an operation blocks its thread until the reply arrives.</summary>
    bool Blocks { get; }

    ValueTask<RespAnswer> Get(ReadOnlyMemory<byte> key);

    ValueTask<RespAnswer> Set(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value);
}
