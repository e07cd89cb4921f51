using System.Diagnostics;
using System.Text;
using static KvStore.TestSupport.Redis.RespConnection;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Compares the messages per second that reach the subscribers of one channel. The publishers send their next pipelines when all
/// subscribers have the previous ones, so only delivered messages count, and no output buffer grows.
/// </summary>
internal static class PubSubPart
{
    private const int Subscribers = 100, Publishers = 3;

    private static readonly string Heading = $"Messages delivered to {Subscribers} subscribers on three nodes";

    private static readonly int[] Depths = [1, 32];

    private static readonly Figure Rate = Figure.Rate with { Name = "deliveries/s" };

    private static readonly Figure Cpu = Figure.Cpu with { Name = "CPU µs per delivery", Format = "N2" };

    public static void Print(Testbed testbed) => testbed.BesideRedis(Heading, redis =>
    {
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
        foreach (var depth in Depths) Run(own, depth, plan.WarmUp / 4);
        Report.ComparisonHead(Heading, own.Name, redis.Name);
        foreach (var depth in Depths)
        {
            var pair = Rounds.Alternate(
                plan.Rounds,
                () => own.Measure(() => Run(own, depth, plan.Seconds)),
                () => redis.Measure(() => Run(redis, depth, plan.Seconds)));
            Report.Compare($"{Publishers} publishers with {depth} pipelined", Rate, pair);
            Report.Compare("", Cpu, pair);
        }
    });

    private static LoadResult Run(Subject subject, int depth, int seconds)
    {
        // A new channel, because the subscribers of the previous run may still be counted.
        var channel = $"news:{Stopwatch.GetTimestamp()}";
        var text = new string('x', CommandTemplate.ValueBytes);
        using Connections subscribers = new(subject, Subscribers), publishers = new(subject, Publishers);
        var confirmation = Encoding.ASCII.GetBytes($"*3\r\n$9\r\nsubscribe\r\n${channel.Length}\r\n{channel}\r\n:1\r\n");
        foreach (var subscriber in subscribers.All) subscriber.Send(Encode("SUBSCRIBE", channel));
        foreach (var subscriber in subscribers.All) subscriber.Expect(confirmation);

        var pipeline = Repeat(Encode("PUBLISH", channel, text), depth);
        var replies = Repeat(Encoding.ASCII.GetBytes($":{Subscribers}\r\n"), depth);
        var messages = Repeat(Encode("message", channel, text), Publishers * depth);
        var clock = Stopwatch.StartNew();
        var delivered = 0L;
        for (; clock.Elapsed.TotalSeconds < seconds; delivered += Publishers * depth * Subscribers)
        {
            foreach (var publisher in publishers.All) publisher.Send(pipeline);
            foreach (var subscriber in subscribers.All) subscriber.Expect(messages);
            foreach (var publisher in publishers.All) publisher.Expect(replies);
        }
        return new LoadResult(delivered, clock.Elapsed.TotalSeconds, double.NaN);
    }

    private static byte[] Repeat(byte[] bytes, int times) => [.. Enumerable.Repeat(bytes, times).SelectMany(copy => copy)];
}
