using System.Runtime.CompilerServices;
using KvStore.Core.Identity;

namespace KvStore.Client.Connection;

/// <summary>The epoch of a client's latest bucket change. Its first actor writes it, and all of them read it.</summary>
internal sealed class LatestChange
{
    private volatile StrongBox<RingEpoch> _epoch = new(RingEpoch.None);

    public RingEpoch Value => _epoch.Value;

    public void Raise(RingEpoch epoch)
    {
        if (epoch > Value) _epoch = new(epoch);
    }
}
