using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Core.Causality;

/// <summary>
/// Converts a <see cref="CausalContext"/> to and from the token that clients carry. A token is bound to its bucket and key, and
/// signed with the cluster's secret: a forged one could claim future events, whose writes would then be dropped as already seen.
/// Immutable and thread-safe.
/// <para>Token: <c>version (1 byte) | [issuer (8 bytes)] | latest timestamp (varint) | entries (<see cref="ClockCodec"/>) | seal
/// (16 bytes)</c>. The seal is the first half of an HMAC-SHA-256 over the bucket, the key and the preceding bytes. A cluster uses
/// one format for its whole life.</para>
/// </summary>
internal sealed class CausalContextCodec
{
    /// <summary>The formats of a token without and with an issuer. Never reused for another.</summary>
    public const byte Version = 1, VersionWithIssuer = 2;

    /// <summary>The maximum length of an accepted token, in bytes.</summary>
    public const int MaxLength = 64 * 1024;

    private const int SealSize = 16;

    /// <summary>This thread's HMAC and the codec that keyed it. Creating one costs several times as much as using it.</summary>
    [ThreadStatic]
    private static (CausalContextCodec? Owner, IncrementalHash? Hash) _hmac;

    private readonly byte[] _secret;
    private readonly IContextIssuer? _issuer;

    /// <param name="secret">The cluster's secret, the same on every node; at least 16 bytes.</param>
    /// <param name="issuer">Null for a cluster that has no identity besides its secret.</param>
    /// <exception cref="ArgumentException">The secret is too short.</exception>
    public CausalContextCodec(ReadOnlySpan<byte> secret, IContextIssuer? issuer = null)
    {
        if (secret.Length < SealSize)
            throw new ArgumentException($"The secret has {secret.Length} bytes; it needs at least {SealSize}.", nameof(secret));
        _secret = secret.ToArray();
        _issuer = issuer;
    }

    private byte Format => _issuer is null ? Version : VersionWithIssuer;

    private int HeaderSize => _issuer is null ? 1 : 1 + sizeof(ulong);

    /// <summary>The token for a reader of one key. Empty for <see cref="CausalContext.None"/>.</summary>
    public byte[] Seal(BucketKey key, CausalContext context)
    {
        if (context.Seen.IsEmpty)
            return [];
        var body = new byte[HeaderSize + ClockCodec.MaxVarint + ClockCodec.MaxSize(context.Seen)];
        body[0] = Format;
        if (_issuer is not null)
            BinaryPrimitives.WriteUInt64BigEndian(body.AsSpan(1), _issuer.Current);
        var length = HeaderSize + ClockCodec.WriteVarint(body.AsSpan(HeaderSize), context.Latest.Value);
        length += ClockCodec.Write(body.AsSpan(length), context.Seen);
        var token = new byte[length + SealSize];
        body.AsSpan(0, length).CopyTo(token);
        ComputeSeal(key, token.AsSpan(0, length), token.AsSpan(length));
        return token;
    }

    /// <summary>
    /// Opens a token for a write to <paramref name="key"/>; an empty one is <see cref="CausalContext.None"/>. On failure
    /// <paramref name="error"/> says why: it was altered, made for another key or cluster, or has a newer format.
    /// </summary>
    public bool TryOpen(
        BucketKey key,
        ReadOnlySpan<byte> token,
        [NotNullWhen(true)] out CausalContext? context,
        [NotNullWhen(false)] out string? error)
    {
        context = null;
        error = null;
        if (token.IsEmpty)
        {
            context = CausalContext.None;
            return true;
        }

        error = Refusal(key, token);
        if (error is not null)
            return false;
        var body = token[HeaderSize..^SealSize];
        if (!ClockCodec.TryReadVarint(ref body, out var latest) || !ClockCodec.TryReadVector(ref body, out var seen)
            || !body.IsEmpty)
        {
            error = "The causal context is damaged. Nothing was written. Read the key again and use that answer's context.";
            return false;
        }

        context = new CausalContext(seen, new HybridTimestamp(latest));
        return true;
    }

    /// <summary>Whether a refused token may be from a founder that this node has not heard of yet.</summary>
    public bool MayOpenLater(BucketKey key, ReadOnlySpan<byte> token) =>
        _issuer is { IsIncomplete: true } && HasValidLength(token) && IsSealedFor(key, token) && !IsOfThisCluster(token);

    private string? Refusal(BucketKey key, ReadOnlySpan<byte> token)
    {
        const string Advice = "Nothing was written. Read the key again and use that answer's context.";
        if (!HasValidLength(token))
            return $"The causal context has {token.Length} bytes, which is not a valid length. {Advice}";
        if (token[0] is not (Version or VersionWithIssuer))
            return $"The causal context has format {token[0]}; this node reads format {Format}. {Advice}";
        // A cluster that is created again with the same secret mints the old one's dots again, and an old token covers them.
        return IsSealedFor(key, token) && IsOfThisCluster(token)
            ? null
            : $"The causal context was not made for this key by this cluster, or was altered. {Advice}";
    }

    private bool HasValidLength(ReadOnlySpan<byte> token) => token.Length > HeaderSize + SealSize && token.Length <= MaxLength;

    private bool IsSealedFor(BucketKey key, ReadOnlySpan<byte> token)
    {
        Span<byte> seal = stackalloc byte[SealSize];
        ComputeSeal(key, token[..^SealSize], seal);
        return token[0] == Format && CryptographicOperations.FixedTimeEquals(seal, token[^SealSize..]);
    }

    private bool IsOfThisCluster(ReadOnlySpan<byte> token) =>
        _issuer is null || _issuer.Recognizes(BinaryPrimitives.ReadUInt64BigEndian(token[1..]));

    private IncrementalHash Hmac()
    {
        if (_hmac is { Hash: { } known } && _hmac.Owner == this)
            return known;
        _hmac.Hash?.Dispose();
        var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _secret);
        _hmac = (this, hash);
        return hash;
    }

    private void ComputeSeal(BucketKey key, ReadOnlySpan<byte> body, Span<byte> seal)
    {
        var hmac = Hmac();
        var name = key.Bucket.Value;
        // Each call of the native library costs more than hashing these few bytes.
        var size = 3 + name.Length + key.Key.Length + body.Length;
        var signed = size <= 512 ? stackalloc byte[size] : new byte[size];
        signed[0] = (byte)name.Length;
        Encoding.ASCII.GetBytes(name, signed[1..]);
        BinaryPrimitives.WriteUInt16BigEndian(signed[(1 + name.Length)..], (ushort)key.Key.Length);
        key.Key.Span.CopyTo(signed[(3 + name.Length)..]);
        body.CopyTo(signed[^body.Length..]);
        hmac.AppendData(signed);
        Span<byte> whole = stackalloc byte[SHA256.HashSizeInBytes];
        hmac.GetHashAndReset(whole);
        whole[..SealSize].CopyTo(seal);
    }
}

/// <summary>Names the cluster in its context tokens, and recognizes those of other clusters. Thread-safe.</summary>
internal interface IContextIssuer
{
    /// <summary>The id that new tokens carry.</summary>
    ulong Current { get; }

    /// <summary>Whether an id that it does not recognize may still be the cluster's.</summary>
    bool IsIncomplete { get; }

    bool Recognizes(ulong id);
}
