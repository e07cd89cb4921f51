using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Tests.Objects;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Transactions;

/// <summary>
/// Commands on the hashes a, b and c, separated by semicolons: <c>SET key value first-field count</c>,
/// <c>DEL key first-field count</c>, <c>EXPIRE key field</c> and <c>RENAME from to</c>.
/// </summary>
internal sealed class HashScript(string script) : IPartFunction
{
    private const long Later = 9_000_000_000;

    public static ImmutableArray<BucketKey> All { get; } = [KeyOf("a"), KeyOf("b"), KeyOf("c")];

    public ImmutableArray<BucketKey> Keys => All;

    public bool IsApplied => true;

    public static BucketKey KeyOf(string name) => new(BucketName.Default, Key.Of(name));

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        foreach (var words in script.Split("; ").Select(command => command.Split(' ')))
        {
            var index = All.IndexOf(KeyOf(words[1]));
            var before = (changes[index] ?? found[index]).Members;
            var after = Apply(words, before ?? Members.Empty(ObjectType.Hash), time);
            if (before is null && after.Count == 0) continue;
            changes[index] = ContentOf(after);
            if (words[0] == "RENAME") changes[All.IndexOf(KeyOf(words[2]))] = ContentOf(before!);
        }
        return new byte[1];
    }

    private static Members Apply(string[] words, Members hash, ReplicaTime time) => words[0] switch
    {
        "SET" => Fields(words[3], words[4]).Aggregate(hash, (all, field) => all.With(field, TestReplica.Bytes(words[2]))),
        "DEL" => Fields(words[2], words[3]).Aggregate(hash, (all, field) => all.Without(field)),
        "EXPIRE" => Fields(words[2], "1").Where(field => hash.Find(field) is not null)
            .Aggregate(hash, (all, field) => all.WithExpiry(field, Later, time.WallMilliseconds)),
        _ => Members.Empty(ObjectType.Hash),
    };

    private static IEnumerable<byte[]> Fields(string first, string count) =>
        Enumerable.Range(int.Parse(first, provider: null), int.Parse(count, provider: null))
            .Select(number => TestReplica.Bytes($"field{number:D5}"));

    private static KeyContent ContentOf(Members hash) => hash.Count == 0 ? default : new(true, default, 0) { Members = hash };
}
