create table counter (id int primary key, n int not null);
insert into counter values (1, 0), (2, 0);
