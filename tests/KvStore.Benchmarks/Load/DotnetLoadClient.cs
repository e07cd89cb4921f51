using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Benchmarks.Load;

/// <summary>The .NET client. All loops share one instance, as an application would.</summary>
internal sealed class DotnetLoadClient(KvClient client) : ILoadClient
{
    public bool Blocks => false;

    public async ValueTask<RespAnswer> Get(ReadOnlyMemory<byte> key)
    {
        var read = await client.GetAsync(Key.Create(key));
        return read.Status switch
        {
            ReadStatus.Found => new RespAnswer(null, read.Siblings[0]),
            ReadStatus.Absent => default,
            _ => new RespAnswer(read.Status.ToString(), default),
        };
    }

    public async ValueTask<RespAnswer> Set(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        var written = await client.OverwriteAsync(Key.Create(key), value);
        return new RespAnswer(written.IsDone ? null : written.Status.ToString(), default);
    }

    public void Dispose()
    {
        // The client is shared, and its creator disposes it.
    }
}
