using KvStore.Core.Identity;

namespace KvStore.Core.Membership;

/// <summary>An action that a <see cref="BootstrapVote"/> requests from its driver. A closed set.</summary>
internal abstract record BootstrapEffect
{
    private BootstrapEffect()
    {
    }

    /// <summary>Send a vote request or an inquiry, then call OnAnswered. A missing reply need not be reported.</summary>
    public sealed record RequestVote(NodeId To, uint Round) : BootstrapEffect;

    /// <summary>Form the Akka.NET cluster now.</summary>
    public sealed record FormCluster : BootstrapEffect
    {
        public static readonly FormCluster Instance = new();
    }
}
