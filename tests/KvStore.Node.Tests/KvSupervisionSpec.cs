using Akka.Actor;
using KvStore.Core;
using KvStore.Node.Actors;
using KvStore.Storage;

namespace KvStore.Node.Tests;

/// <summary>Tests how and where a failure under <c>/user/kv</c> is handled.</summary>
public sealed class KvSupervisionSpec
{
    [Fact]
    public void A_failure_of_the_environment_restarts_a_component_and_ends_a_request()
    {
        Assert.Equal(Directive.Restart, Part(new IOException("no route")));
        Assert.Equal(Directive.Stop, Request(new IOException("no route")));
        Assert.Equal(Directive.Stop, Request(new ActorInitializationException("the key makes no sense")));
    }

    [Fact]
    public void A_broken_invariant_and_a_lost_disk_are_escalated_by_every_supervisor()
    {
        foreach (var failure in new Exception[] { Broken(), new StoreFailedException("a sync failed", new IOException()) })
            Assert.Equal((Directive.Escalate, Directive.Escalate), (Part(failure), Request(failure)));
        Assert.Equal(
            Directive.Escalate,
            Request(new ActorInitializationException(ActorRefs.Nobody, "it broke in its first step", Broken())));
    }

    private static Directive Part(Exception failure) => KvSupervision.OfParts.Decider.Decide(failure);

    private static Directive Request(Exception failure) => KvSupervision.OfRequests.Decider.Decide(failure);

    private static InvariantViolationException Broken() =>
        Assert.Throws<InvariantViolationException>(() => Invariant.Check(false));
}
