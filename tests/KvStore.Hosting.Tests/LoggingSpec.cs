using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Hosting.Logging;

namespace KvStore.Hosting.Tests;

/// <summary>Tests where the log of an actor system with a node goes.</summary>
public sealed class LoggingSpec
{
    private static readonly string ConsoleLogger = typeof(DefaultLogger).AssemblyQualifiedName!;
    private static readonly string FactoryLogger = typeof(LoggerFactoryLogger).AssemblyQualifiedName!;

    [Fact]
    public async Task By_default_the_node_logs_each_line_once_and_only_to_the_logger_of_the_host()
    {
        await using var group = new HostGroup(1) { Logging = _ => { } };
        group[0].Options!.InMemory = true;
        await group.Start();
        await Flush(group);

        Assert.Equal(1, group.Log.Count("This node founds a KvStore cluster"));
        Assert.Equal(typeof(HostLogger), Type.GetType(Assert.Single(group[0].System.Settings.Loggers)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_loggers_of_the_application_replace_the_default(bool areAddedFirst)
    {
        await using var group = new HostGroup(1)
        {
            Logging = akka => AddIf(areAddedFirst, akka),
            Application = (akka, _) => AddIf(!areAddedFirst, akka),
        };
        await StartWaiting(group);
        group[0].System.Log.Info("a line");
        await Flush(group);

        Assert.Equal([ConsoleLogger, FactoryLogger], group[0].System.Settings.Loggers);
        Assert.Equal(1, group.Log.Count("a line"));

        static void AddIf(bool isNow, AkkaConfigurationBuilder akka)
        {
            if (isNow) akka.ConfigureLoggers(loggers => loggers.AddDefaultLogger().AddLoggerFactory());
        }
    }

    [Fact]
    public async Task A_logger_in_HOCON_that_is_appended_after_the_node_replaces_the_default()
    {
        await using var group = GroupAppending(typeof(ShopLogger).AssemblyQualifiedName!);
        await StartWaiting(group);
        group[0].System.Log.Info("a line");

        await group.UntilLogged("shop: a line");
        Assert.Equal(1, group.Log.Count("a line"));
    }

    [Fact]
    public async Task An_appended_logger_that_does_not_exist_fails_the_start()
    {
        await using var group = GroupAppending("Shop.Logger, Shop");
        var problem = await Assert.ThrowsAsync<ConfigurationException>(() => StartWaiting(group));
        Assert.Contains("Shop.Logger, Shop", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_default_logger_applies_the_log_filter_of_the_application()
    {
        await using var group = new HostGroup(1)
        {
            Logging = akka => akka.ConfigureLoggers(
                loggers => loggers.WithLogFilter(filter => filter.ExcludeMessageContaining("unwanted"))),
        };
        await StartWaiting(group);
        group[0].System.Log.Info("an unwanted line");
        await Flush(group);

        Assert.False(group.Log.Has("unwanted"), $"{group.Log}");
    }

    private static HostGroup GroupAppending(string logger) => new(1)
    {
        Logging = _ => { },
        Application = (akka, _) => akka.AddHocon($"akka.loggers = [\"{logger}\"]", HoconAddMode.Append),
    };

    /// <summary>A node that waits for a second one starts quickly, because it opens no partition.</summary>
    private static Task StartWaiting(HostGroup group)
    {
        group[0].Options = new KvStoreOptions { InMemory = true, InitialNodes = 2 };
        return group[0].Start();
    }

    /// <summary>A logger handles its events in order, so the earlier ones have been written when this one has.</summary>
    private static Task Flush(HostGroup group)
    {
        group[0].System.Log.Info("the last line");
        return group.UntilLogged("the last line");
    }

    private sealed class ShopLogger : LoggerFactoryLogger
    {
        protected override void Log(LogEvent log, ActorPath path) =>
            base.Log(new Info(log.LogSource, log.LogClass, $"shop: {log.Message}"), path);
    }
}
