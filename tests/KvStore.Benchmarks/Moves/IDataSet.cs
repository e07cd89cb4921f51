using KvStore.Benchmarks.Scale;

namespace KvStore.Benchmarks.Moves;

/// <summary>Data that a cluster holds while it moves partitions, and the writes that go with it.</summary>
internal interface IDataSet
{
    /// <summary>The plural of what it consists of.</summary>
    string Noun { get; }

    int Count { get; }

    /// <summary>The size of a value that compresses to half, and then takes as much space as one of these.</summary>
    int ValueBytes { get; }

    /// <summary>Makes a folder of backups whose newest one has the data.</summary>
    void MakeBackup(ScalePlan plan, string directory, string backups);

    /// <summary>Connects to the nodes from 1 to <paramref name="nodes"/>.</summary>
    IWriters Connect(RealCluster cluster, int nodes);

    /// <exception cref="IOException">The cluster lacks some of the data.</exception>
    void Check(ScaleCluster cluster);
}
