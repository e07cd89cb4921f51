using System.Net;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.TableApi;
using KvStore.Transport.Loop;

namespace KvStore.DynamoDb.Server.Tests;

[Collection(nameof(PortNode))]
public sealed class OverloadedPortsSpec(PortNode node)
{
    [Fact]
    [Trait("Run", "Release")]
    public async Task Writes_without_a_turn_are_refused_unapplied_while_the_status_is_served()
    {
        await node.Port.CreateTable("overloaded");
        using (new FullGate(node.Node.Admission))
        {
            var item = node.Port.Refuse("PutItem", "{'TableName':'overloaded','Item':{'id':{'S':'a'}}}");
            using var key = await node.Http.PutAsync("/v1/keys/overloaded", new StringContent("1"));

            Assert.Equal((HttpStatusCode.ServiceUnavailable, true), (key.StatusCode, key.Headers.RetryAfter is not null));
            Assert.StartsWith("ThrottlingException: This node is overloaded", await item, StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.OK, (await node.Http.GetAsync("/v1/status")).StatusCode);
        }
        Assert.Null((await node.Port.Do("GetItem", "{'TableName':'overloaded','Key':{'id':{'S':'a'}}}"))["Item"]);
        Assert.Equal(HttpStatusCode.NotFound, (await node.Http.GetAsync("/v1/keys/overloaded")).StatusCode);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_large_item_waits_behind_the_large_requests_of_other_ports_and_a_small_one_passes()
    {
        await node.Port.CreateTable("large-items");
        var large = "{'TableName':'large-items','Item':{'id':{'S':'a'},'text':{'S':'" + new string('x', 100_000) + "'}}}";
        using (var others = new PortTicket(node.Node.Admission, ThreadPoolQueue.Instance))
        {
            Assert.True(await others.TakeBytes(64 << 20));
            var refusal = node.Port.Refuse("PutItem", large);
            await node.Port.Do("PutItem", "{'TableName':'large-items','Item':{'id':{'S':'b'}}}");

            Assert.StartsWith("ThrottlingException: This node is overloaded", await refusal, StringComparison.Ordinal);
        }
        Assert.Null((await node.Port.Do("GetItem", "{'TableName':'large-items','Key':{'id':{'S':'a'}}}"))["Item"]);
        await node.Port.Do("PutItem", large);
    }

    [Fact]
    public async Task A_large_write_that_must_wait_for_memory_lets_the_writes_behind_it_start()
    {
        var memory = new RequestMemory(100_000) { MaxWait = HangGuard.Timeout };
        using var own = memory.Open();
        using var ticket = new PortTicket(node.Node.Admission, ThreadPoolQueue.Instance);
        await ticket.TakeBytes(PortTicket.LargeBytes);
        Task reserving;
        using (var queuedWrite = memory.Open())
        {
            Assert.True(queuedWrite.TryTake(memory.Limit));

            reserving = new CallMemory(own, TimeProvider.System) { Ticket = ticket }.ReserveItems(1).AsTask();

            Assert.False(ticket.HasBytes);
        }
        await reserving;
    }
}
