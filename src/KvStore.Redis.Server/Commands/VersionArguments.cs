using System.Buffers.Text;
using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Expiries;

namespace KvStore.Redis.Server.Commands;

/// <summary>The options that KV.GET, KV.PUT and KV.DEL share; each may be given once, in any order and case.</summary>
internal static class VersionArguments
{
    /// <summary>Parses the options. An unknown or repeated option is an error.</summary>
    public static Outcome<VersionOptions> Parse(RespRequest request, KeySpaces spaces) =>
        Read(request.Name, request.Arguments).TryGet(out var given, out var problem) ? Check(request, given, spaces) : problem;

    /// <summary>Returns the bucket that the options name; null if they name none, or are invalid.</summary>
    public static BucketName? BucketOf(string command, IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        Read(command, arguments).TryGet(out var given, out _) && given.TryGetValue("BUCKET", out var text)
        && BucketName.TryCreate(RespArguments.Text(text), out var name, out _)
            ? name
            : default(BucketName?);

    private static Outcome<Dictionary<string, ReadOnlyMemory<byte>>> Read(
        string command, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var given = new Dictionary<string, ReadOnlyMemory<byte>>();
        for (var i = command == "KV.PUT" ? 2 : 1; i < arguments.Count; i++)
        {
            var keyword = RespArguments.Keyword(arguments[i]);
            var takesValue = RequestQuorum.Numbers.Contains(keyword) || Expiry.UnitOf(keyword) is not null
                || keyword is "BUCKET" or "CONTEXT" or "VERSION";
            if (!takesValue && keyword is not ("SLOPPY" or "STRICT" or "MONOTONIC"))
                return Problem.Wrong($"unknown option '{keyword}' of {command}. Nothing was done.");
            if (takesValue && i + 1 == arguments.Count)
                return Problem.Wrong($"{keyword} needs a value. Nothing was done.");
            if (!given.TryAdd(keyword, takesValue ? arguments[++i] : default))
                return Problem.Wrong($"{keyword} was given twice. Nothing was done.");
        }
        return given;
    }

    private static Outcome<VersionOptions> Check(
        RespRequest request, Dictionary<string, ReadOnlyMemory<byte>> given, KeySpaces spaces)
    {
        var name = request.Bucket;
        if (given.TryGetValue("BUCKET", out var text) && !BucketName.TryCreate(RespArguments.Text(text), out name, out var wrong))
            return Problem.Wrong($"{wrong} Nothing was done.");
        if (!spaces.Bucket(name).TryGet(out var bucket, out var problem)) return problem;
        if (!ReadQuorum(given, bucket).TryGet(out var quorum, out problem)) return problem;
        if (!ReadContext(given).TryGet(out var context, out problem)) return problem;
        var units = given.Keys.Where(keyword => Expiry.UnitOf(keyword) is not null).ToList();
        if (units.Count > 1) return Problem.Wrong($"{units[0]} and {units[1]} exclude each other. Nothing was done.");
        var now = spaces.Gateway.Now;
        long expiresAt = 0;
        if (units.Count == 1)
        {
            var unit = Expiry.UnitOf(units[0])!.Value;
            if (!Expiry.TryReadAt(unit, given[units[0]], request.Name, now, out expiresAt, out var invalid))
                return Problem.Wrong(invalid.Text);
        }
        StrongExpectation? expected = null;
        if (given.TryGetValue("VERSION", out var number))
        {
            if (!ArgumentParser.TryInteger(number, out var parsed) || parsed < 0)
                return Problem.Wrong(
                    "VERSION must be the number from an earlier reply, or 0 for a key that was never written. Nothing was done.");
            expected = new StrongExpectation.HasVersion((ulong)parsed);
        }
        return new VersionOptions(bucket)
        {
            Quorum = given.Keys.Any(IsOfQuorum) ? quorum : null,
            Context = context,
            SawNothing = context.IsEmpty && given.ContainsKey("CONTEXT"),
            ExpiresAt = expiresAt,
            TimeToLive = units is ["EX" or "PX"] ? expiresAt - now : 0,
            Expected = expected,
            IsMonotonic = given.ContainsKey("MONOTONIC"),
        };
    }

    private static bool IsOfQuorum(string keyword) => RequestQuorum.Numbers.Contains(keyword) || keyword is "SLOPPY" or "STRICT";

    private static Outcome<Quorum> ReadQuorum(Dictionary<string, ReadOnlyMemory<byte>> given, BucketDefinition bucket)
    {
        if (given.ContainsKey("SLOPPY") && given.ContainsKey("STRICT"))
            return Problem.Wrong("SLOPPY and STRICT exclude each other. Nothing was done.");
        var numbers = given.Where(option => RequestQuorum.Numbers.Contains(option.Key))
            .Select(option => (option.Key, ArgumentParser.TryInteger(option.Value, out var value) ? value : default(long?)));
        return RequestQuorum.Read(
            numbers, given.ContainsKey("SLOPPY") || (!given.ContainsKey("STRICT") && bucket.Quorum.Sloppy), bucket);
    }

    private static Outcome<ReadOnlyMemory<byte>> ReadContext(Dictionary<string, ReadOnlyMemory<byte>> given)
    {
        if (!given.TryGetValue("CONTEXT", out var text)) return ReadOnlyMemory<byte>.Empty;
        return Base64Url.IsValid(Encoding.Latin1.GetString(text.Span))
            ? new Outcome<ReadOnlyMemory<byte>>(Base64Url.DecodeFromUtf8(text.Span))
            : Problem.Wrong("CONTEXT must be the token from an earlier reply, unchanged. Nothing was done.");
    }
}
