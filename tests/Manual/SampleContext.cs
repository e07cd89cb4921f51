// What the fragments in the manual assume. No project includes this file: SampleCompiler compiles it with each fragment.
global using System.Diagnostics;
global using System.Text;
global using Akka.Actor;
global using Akka.Cluster.Hosting;
global using Akka.Cluster.Hosting.SBR;
global using Akka.Cluster.Sharding;
global using Akka.Cluster.Tools.Client;
global using Akka.Configuration;
global using Akka.Hosting;
global using Akka.Persistence.Query;
global using Akka.Remote.Hosting;
global using KvStore.Client;
global using KvStore.Core.Buckets;
global using KvStore.Core.Identity;
global using KvStore.Hosting;
global using KvStore.Node;
global using KvStore.Persistence;
global using KvStore.Persistence.Projections;
global using KvStore.Persistence.Query;
global using KvStore.Storage;
global using KvStore.Testing;
global using Microsoft.AspNetCore.DataProtection;
global using Microsoft.Extensions.Caching.Distributed;
global using Microsoft.Extensions.Caching.Hybrid;
global using Xunit;
global using static SampleContext;

internal static class SampleContext
{
    public static ActorSystem system;
    public static AkkaConfigurationBuilder akka;
    public static WebApplicationBuilder builder;
    public static IServices services;
    public static RemoteOptions remoting;
    public static KvStoreOptions store;
    public static KvClient client;
    public static IBucket<string> bucket;
    public static ITable<Article> products;
    public static KvTestCluster cluster;
    public static WriteBatch batch;
    public static byte[] buffer;
    public static IActorRef mailbox;
    public static ActivitySource Source;

    public static extern ValueTask<decimal> LoadPriceAsync(string item);

    // These belong to Akka.Management and Akka.Discovery, which no package of KvStore references.
    public static extern AkkaConfigurationBuilder WithAkkaManagement(this AkkaConfigurationBuilder akka);

    public static extern AkkaConfigurationBuilder WithKubernetesDiscovery(this AkkaConfigurationBuilder akka);

    public static extern AkkaConfigurationBuilder WithClusterBootstrap(
        this AkkaConfigurationBuilder akka, string serviceName, int requiredContactPoints);
}

/// <summary>The pages call both a collection and a provider "services".</summary>
internal interface IServices : IServiceCollection, IServiceProvider;

internal interface IAccountCommand
{
    string Account { get; }
}

internal record Article(string Category, string Name, int Stock);

internal record Deposit(string TraceId);

internal record Sold(string Item, int Count);

internal class Account(string id) : ReceiveActor;

internal class Reporter : ReceiveActor;
