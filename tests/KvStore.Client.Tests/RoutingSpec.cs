using KvStore.Client.Connection;
using KvStore.Client.Routing;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>Tests which node receives a request, which nodes are avoided, and when a hedged request is allowed.</summary>
public sealed class RoutingSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_write_starts_at_the_first_primary_and_reads_rotate_over_the_primaries()
    {
        var ring = Rings.Of(5);
        var primaries = ring.PreferenceList(Rings.SomeKey, 3).Primaries;

        Assert.Equal(primaries[0], First(isRead: false, rotation: 7));
        Assert.Equal(primaries, Enumerable.Range(0, 3).Select(rotation => First(isRead: true, (ulong)rotation)));

        NodeId First(bool isRead, ulong rotation) =>
            CoordinatorOrder.Of(ring, Rings.SomeKey, isRead, rotation, static _ => false)[0];
    }

    [Fact]
    public void The_routing_order_has_every_node_once_and_the_primaries_first()
    {
        var ring = Rings.Of(5);

        var order = CoordinatorOrder.Of(ring, Rings.SomeKey, isRead: true, 4, static _ => false);

        Assert.Equal(5, order.Distinct().Count());
        Assert.Equal(ring.PreferenceList(Rings.SomeKey, 3).Primaries.Order(), order.Take(3).Order());
    }

    [Fact]
    public void A_slow_primary_comes_last_and_the_next_primary_takes_its_place()
    {
        var ring = Rings.Of(5);
        var primaries = ring.PreferenceList(Rings.SomeKey, 3).Primaries;

        var order = CoordinatorOrder.Of(ring, Rings.SomeKey, isRead: false, 0, node => node == primaries[0]);

        Assert.Equal((primaries[1], primaries[0]), (order[0], order[^1]));
    }

    [Fact]
    public void Retries_are_limited_to_a_share_of_the_requests_plus_a_few_per_second()
    {
        var budget = new RetryBudget(share: 0.1);
        Assert.Equal(10, Spend());

        for (var i = 0; i < 1000; i++) budget.OnRequest(TimeSpan.Zero);

        Assert.InRange(Spend(), 99, 101);
        Assert.False(budget.TrySpend(TimeSpan.Zero));
        Assert.True(budget.TrySpend(Second));

        int Spend()
        {
            var spent = 0;
            while (budget.TrySpend(TimeSpan.Zero)) spent++;
            return spent;
        }
    }

    [Fact]
    public void The_retry_budget_does_not_accumulate_without_limit()
    {
        var budget = new RetryBudget(share: 0.1);
        for (var i = 0; i < 1000; i++) budget.OnRequest(TimeSpan.Zero);

        var spent = 0;
        while (budget.TrySpend(TimeSpan.FromMinutes(1))) spent++;

        Assert.InRange(spent, 1, 20);
    }

    [Fact]
    public void The_slow_threshold_is_the_95th_percentile()
    {
        var window = new LatencyWindow();
        var guess = window.Slow;
        for (var i = 0; i < 63; i++) window.Add(TimeSpan.FromMilliseconds(5));
        Assert.Equal(guess, window.Slow);

        window.Add(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.FromMilliseconds(5), window.Slow);
        for (var i = 0; i < 256; i++) window.Add(TimeSpan.FromMilliseconds(i % 10 == 0 ? 40 : 5));
        Assert.Equal(TimeSpan.FromMilliseconds(40), window.Slow);
    }

    [Theory]
    [InlineData("127.0.0.1:4053", "akka.tcp://kv@127.0.0.1:4053")]
    [InlineData("node-1.example:4053", "akka.tcp://kv@node-1.example:4053")]
    [InlineData("akka.tcp://other@10.0.0.1:99", "akka.tcp://other@10.0.0.1:99")]
    public void A_contact_point_is_a_host_and_a_port(string text, string address)
    {
        Assert.True(ContactPoint.TryParse(text, "kv", ContactPoint.Plain, out var parsed, out _));
        Assert.Equal(address, parsed.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("localhost")]
    [InlineData("http://localhost:80")]
    [InlineData("akka.tcp://kv")]
    [InlineData("host:port")]
    public void An_invalid_contact_point_is_refused(string text)
    {
        var mistake = Assert.Throws<ArgumentException>(
            () => ContactPoint.ParseAll([text, "127.0.0.1:1"], "kv", ContactPoint.Plain));

        Assert.Contains($"'{text}' is not the address of a node", mistake.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv1:4053;User=shop;Password=hunter2")]
    [InlineData("redis://shop:hunter2@kv1:6379")]
    public void A_refused_contact_point_is_not_quoted_if_it_may_contain_a_password(string text)
    {
        var mistake = Assert.Throws<ArgumentException>(() => ContactPoint.ParseAll([text], "kv", ContactPoint.Plain));

        Assert.DoesNotContain("hunter2", mistake.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ContactPoint.Tls, "h:1", "akka.ssl.tcp://kv@h:1", null)]
    [InlineData(ContactPoint.Tls, "akka.ssl.tcp://a@h:1", "akka.ssl.tcp://a@h:1", null)]
    [InlineData(ContactPoint.Tls, "akka.tcp://a@h:1", null, "needs a connection without TLS, and this client uses TLS")]
    [InlineData(ContactPoint.Plain, "akka.ssl.tcp://a@h:1", null, "needs a KvClientOptions.CertificateFile")]
    public void A_contact_point_must_use_the_protocol_of_the_client(string protocol, string text, string? address, string? error)
    {
        Assert.Equal(error is null, ContactPoint.TryParse(text, "kv", protocol, out var parsed, out var parseError));
        Assert.Equal(address, parsed?.ToString());
        Assert.Contains(error ?? "", parseError ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_list_of_contact_points_and_a_list_from_two_clusters_are_refused()
    {
        Assert.Throws<ArgumentException>(() => ContactPoint.ParseAll([], "kv", ContactPoint.Plain));
        Assert.Throws<ArgumentException>(
            () => ContactPoint.ParseAll(["akka.tcp://a@h:1", "akka.tcp://b@h:1"], "kv", ContactPoint.Plain));
    }
}
