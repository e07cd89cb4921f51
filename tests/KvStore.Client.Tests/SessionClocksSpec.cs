using KvStore.Client.Sessions;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>Tests the clocks that a session remembers, and what it requires of a reply.</summary>
public sealed class SessionClocksSpec
{
    private static readonly Incarnation A = Incarnation.Of(Rings.Node(1), 1, 1), B = Incarnation.Of(Rings.Node(2), 1, 1);

    [Fact]
    public void A_reply_must_cover_all_that_the_session_read_and_wrote()
    {
        var memory = new SessionClocks(10);
        memory.OnRead(Rings.SomeKey, VersionVector.Of(new Dot(A, 2)));
        memory.OnWritten(Rings.SomeKey, new Dot(B, 1));

        Assert.False(memory.IsMetBy(Rings.SomeKey, VersionVector.Empty));
        Assert.False(memory.IsMetBy(Rings.SomeKey, VersionVector.Of(new Dot(A, 3))));
        Assert.True(memory.IsMetBy(Rings.SomeKey, VersionVector.Of(new Dot(A, 2)).With(new Dot(B, 1))));
    }

    [Fact]
    public void Any_reply_satisfies_the_session_for_an_unknown_key()
    {
        var memory = new SessionClocks(10);
        memory.OnRead(Rings.SomeKey, VersionVector.Empty);

        Assert.True(memory.IsMetBy(Rings.SomeKey, VersionVector.Empty));
        Assert.Equal(0, memory.Count);
    }

    [Fact]
    public void A_full_session_evicts_the_least_recently_used_keys()
    {
        var memory = new SessionClocks(2);
        BucketKey[] keys = [Named("a"), Named("b"), Named("c")];
        memory.OnWritten(keys[0], new Dot(A, 1));
        memory.OnWritten(keys[1], new Dot(A, 1));
        memory.OnWritten(keys[0], new Dot(A, 2));

        memory.OnWritten(keys[2], new Dot(A, 1));

        Assert.Equal(2, memory.Count);
        Assert.False(memory.IsMetBy(keys[0], VersionVector.Empty));
        Assert.True(memory.IsMetBy(keys[1], VersionVector.Empty));
        Assert.False(memory.IsMetBy(keys[2], VersionVector.Empty));
    }

    [Fact]
    public void An_evicted_key_puts_no_requirement_on_replies()
    {
        var memory = new SessionClocks(2);
        memory.OnWritten(Rings.SomeKey, new Dot(A, 1));

        memory.Forget(Rings.SomeKey);

        Assert.True(memory.IsMetBy(Rings.SomeKey, VersionVector.Empty));
    }

    private static BucketKey Named(string key) => new(BucketName.Default, Key.Of(key));
}
