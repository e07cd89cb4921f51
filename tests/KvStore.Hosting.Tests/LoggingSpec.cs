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
        Assert.False(group.Log.Has("is not used"), $"{group.Log}");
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
        Assert.False(group.Log.Has("is not used"), $"{group.Log}");

        static void AddIf(bool isNow, AkkaConfigurationBuilder akka)
        {
            if (isNow) akka.ConfigureLoggers(loggers => loggers.AddDefaultLogger().AddLoggerFactory());
        }
    }

    [Fact]
    public async Task A_logger_in_HOCON_that_is_appended_after_the_node_is_reported_as_unused()
    {
        await using var group = new HostGroup(1)
        {
            Logging = _ => { },
            Application = (akka, _) => akka.AddHocon("akka.loggers = [\"Shop.Logger, Shop\"]", HoconAddMode.Append),
        };
        await StartWaiting(group);
        await group.UntilLogged("The logger Shop.Logger, Shop is not used");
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
}
