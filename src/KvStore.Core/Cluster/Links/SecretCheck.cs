using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Core.Links;

/// <summary>
/// Finds a node whose cluster secret differs from that of the others. It would refuse their causal contexts and access keys, so
/// it gets no link. Pure.
/// <para>Invariant: only a node that most members contradict stops, so a misconfigured node never stops the others.</para>
/// </summary>
internal static class SecretCheck
{
    /// <summary>What the operator can do.</summary>
    public const string Remedy = "Give every node the same value. To change it, stop all nodes first";

    /// <summary>
    /// Returns the value that nodes compare. It is a truncated HMAC, so it tells no more about the secret than the seal of a
    /// causal context, which every client gets.
    /// </summary>
    public static ulong TagOf(string secret, ClusterId cluster) => BinaryPrimitives.ReadUInt64BigEndian(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes($"KvStore handshake {cluster}"), Encoding.UTF8.GetBytes(secret)));

    /// <summary>Returns whether a node must stop.</summary>
    /// <param name="differing">The number of running members with another secret than this node's.</param>
    /// <param name="members">The number of members, including this node.</param>
    public static bool IsOutvoted(int differing, int members) => 2 * differing > members;
}
