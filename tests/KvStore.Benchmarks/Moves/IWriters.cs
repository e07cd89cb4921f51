namespace KvStore.Benchmarks.Moves;

/// <summary>The connections of <see cref="Clients"/> clients. Each client is used by one thread at a time.</summary>
internal interface IWriters : IDisposable
{
    const int Clients = 64;

    /// <summary>Makes one write, and returns whether it has succeeded.</summary>
    bool Write(int client);
}
